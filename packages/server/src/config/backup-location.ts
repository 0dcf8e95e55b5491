/** The syntax of `--backup-to`, shared by the server and the command line. */

export type BackupLocation =
  | { readonly kind: 'directory'; readonly path: string }
  /** `prefix` is empty or ends with a slash. */
  | { readonly kind: 's3'; readonly bucket: string; readonly prefix: string };

/** For error messages. */
export const LOCATION_SYNTAX = 'a directory or s3://BUCKET/PREFIX, where PREFIX has none of ?#\\';

/** Returns null if `text` is neither a path nor `s3://BUCKET[/PREFIX]`. */
export function parseLocation(text: string): BackupLocation | null {
  // `s3:BUCKET` is how rclone and restic spell it, and must not become a local folder.
  if (!/^(s3:|[a-z][a-z\d]+:\/)/i.test(text)) return text === '' ? null : { kind: 'directory', path: text };
  const [, bucket, path = ''] = /^s3:\/\/([a-z\d][a-z\d.-]+)(\/[^?#]*)?$/.exec(text) ?? [];
  // XML cannot list a control character, and SeaweedFS stores a backslash as a slash. The backup would be
  // written but never found.
  if (/[\\\p{Cc}]/u.test(path)) return null;
  const folders = path.split('/').filter((folder) => folder !== '');
  if (bucket === undefined || folders.includes('.') || folders.includes('..')) return null;
  return { kind: 's3', bucket, prefix: folders.map((folder) => `${folder}/`).join('') };
}
