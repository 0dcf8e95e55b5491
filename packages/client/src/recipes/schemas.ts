/** Schemas of arguments. Kept apart so that no exported type of the package mentions valibot. */
import * as v from 'valibot';

const integer = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));

export const TtlSec = integer(1, 365 * 24 * 3600);

/** Has no slash, so that the keys of one name never lie inside the range of another. */
export const Name = v.pipe(
  v.string(),
  v.regex(/^\w[\w.-]{0,127}$/, 'a name has 1 to 128 letters, digits or "_", with "." and "-" allowed inside'),
);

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
function isIpAddress(text: string): boolean {
  return v.IPV4_REGEX.test(text) || (/^[\da-f:.]+$/i.test(text) && URL.canParse(`http://[${text}]`));
}

export const RegistrationSchema = v.strictObject({
  name: Label,
  id: v.optional(Label),
  address: v.pipe(v.string(), v.check(isIpAddress, 'expected an IP address')),
  port: Port,
  tags: v.optional(
    v.pipe(v.array(v.pipe(text(128), v.regex(/^[!-~]+$/, 'expected ASCII without spaces'))), v.maxLength(16)),
    [],
  ),
  ttlSec: v.optional(TtlSec),
  check: v.optional(Check),
});
