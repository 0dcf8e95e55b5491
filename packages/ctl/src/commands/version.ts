/** version: prints the program's version and the API version. */
import { etcdApi } from '@quorate/proto';
import type { Run } from '../command.ts';
import { buildVersion } from '../program/build-version.ts';

export const version: Run = async (context) => context.io.stdout(versionText());

export function versionText(apiVersion: string = etcdApi.apiVersion): string {
  return `quoratectl version: ${buildVersion(import.meta.url)}\nAPI version: ${apiVersion}\n`;
}
