import type { ActingHost } from '../consensus/host.ts';
import type { CachedMember } from '../member/views.ts';

/** The member as this folder sees it. */
export type CertifiedMember = CachedMember & Pick<ActingHost, 'proposeInternal'>;
