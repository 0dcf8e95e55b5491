/** The YAML library is loaded only for a JSON value that is to be shown as YAML. */
import { parse, stringify } from 'yaml';

export function jsonAsYaml(json: string): string {
  return stringify(parse(json, { intAsBigInt: true, uniqueKeys: false, mapAsMap: true }));
}
