/** What is read from the headers of a request, and how often. */
import { expect, test, vi } from 'vitest';
import type { HandlerTable } from '../handler.ts';
import { HeaderField } from '../hpack/header-field.ts';
import { readGrpcRequest } from './request.ts';

const handlers: HandlerTable = new Map([['/a/B', { kind: 'unary', handle() {} }]]);

function read(...fields: HeaderField[]): ReturnType<typeof readGrpcRequest> {
  const head = { method: 'POST', scheme: 'http', path: '/a/B', authority: '', contentType: '' };
  return readGrpcRequest({ ...head, fields, contentLength: -1, excessBytes: 0, memo: undefined }, handlers);
}

test.each(['a-bin', 'grpc-accept-encoding'])('%s is parsed once, however often it is indexed', (name) => {
  const field = new HeaderField(name, ',,,');
  const value = vi.spyOn(field, 'value', 'get').mockReturnValue(',,,');
  for (let request = 0; request < 3; request++) expect(read(field, field)).toHaveProperty('handler');
  expect(value).toHaveBeenCalledTimes(1);
});

test('a malformed binary value is refused every time', () => {
  const field = new HeaderField('a-bin', 'AA==, A');
  for (let request = 0; request < 2; request++) expect(read(field)).toBeInstanceOf(Buffer);
});

test('gzip is accepted if any field lists it', () => {
  const gzip = new HeaderField('grpc-encoding', 'gzip');
  const accepts = (value: string) => new HeaderField('grpc-accept-encoding', value);
  expect(read(gzip, accepts('br, gzip'), accepts('identity'))).toMatchObject({ replyGzip: true });
  expect(read(gzip, accepts('br, gzipped'))).toMatchObject({ replyGzip: false });
});
