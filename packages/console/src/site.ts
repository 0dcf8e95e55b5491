/** What the page learns from whoever serves it, as `site.json`. */
export interface Site {
  readonly servedBy: 'member' | 'proxy';
  /** The page then offers no change. Whoever serves it has to refuse changes too. */
  readonly isReadOnly: boolean;
  /** The id of the member that serves the page, in hexadecimal. */
  readonly memberId?: string;
  /** The release of Quorate that this member runs. Its status names only the etcd release that it follows. */
  readonly build?: string;
  /** The user for whom a proxy makes its calls until somebody logs in on the page. */
  readonly user?: string;
}
