/** Schemas of arguments. Kept apart so that no exported type of the package mentions valibot. */
import * as v from 'valibot';

const integer = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));

export const MAX_TTL_SEC: number = 365 * 24 * 3600;

/** Names and ids become DNS labels. */
export const Label = v.pipe(
  v.string(),
  v.regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'expected up to 63 lower-case letters, digits and inner hyphens',
  ),
);

const Port = integer(1, 65_535);
export const text = (maxBytes: number) => v.pipe(v.string(), v.maxBytes(maxBytes));

const commonCheckFields = {
  port: v.optional(Port),
  intervalMs: v.optional(integer(100, 3_600_000), 5_000),
  timeoutMs: v.optional(integer(100, 10_000), 2_000),
  failures: v.optional(integer(1, 100), 2),
};

const Check = v.variant('type', [
  v.strictObject({ type: v.literal('tcp'), ...commonCheckFields }),
  v.strictObject({
    type: v.literal('http'),
    path: v.optional(v.pipe(text(1024), v.regex(/^\/[!-~]*$/, 'expected a URL path')), '/'),
    ...commonCheckFields,
  }),
  v.strictObject({ type: v.literal('grpc'), service: v.optional(text(256), ''), ...commonCheckFields }),
]);

/** Valibot's own pattern for IPv6 misses some forms that end in an IPv4 address. */
export function isIpAddress(text: string): boolean {
  return v.IPV4_REGEX.test(text) || (/^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]`));
}

/** The last label begins with a letter, so that a mistyped IP address does not pass for a name. */
const HOST_NAME = /^(?=.{1,253}$)(\w[\w-]{0,62}\.)*[a-z][\w-]{0,62}\.?$/i;

const MAX_META_BYTES = 16 * 1024;

/** Valibot's own `record` would accept an array, and silently drop a key such as `constructor`. */
const Meta = v.pipe(
  v.custom<Record<string, string>>(
    (meta) =>
      Object.prototype.toString.call(meta) === '[object Object]' &&
      Object.values(meta as object).every((value) => typeof value === 'string'),
    'expected an object whose values are strings',
  ),
  v.check(
    (meta) => v.is(text(MAX_META_BYTES), JSON.stringify(meta)),
    `expected at most ${MAX_META_BYTES} bytes of JSON`,
  ),
);

/** Fields that earlier releases lack have no default, since those refuse a record with an unknown one. */
export const RegistrationSchema = v.strictObject({
  name: Label,
  id: v.optional(Label),
  address: v.pipe(
    v.string(),
    v.check((text) => isIpAddress(text) || HOST_NAME.test(text), 'expected an IP address or a host name'),
  ),
  port: Port,
  tags: v.optional(
    v.pipe(v.array(v.pipe(text(128), v.regex(/^[!-~]+$/, 'expected ASCII without spaces'))), v.maxLength(16)),
    [],
  ),
  meta: v.optional(Meta),
  weight: v.optional(integer(1, 65_535)),
  ttlSec: v.optional(integer(1, MAX_TTL_SEC)),
  check: v.optional(Check),
});
