/** Whether a content type is gRPC's: `application/grpc`, perhaps with `+proto`, `+json` or parameters. */
export function isGrpcContentType(contentType: string): boolean {
  // `application/grpc-web` is another protocol.
  return contentType === 'application/grpc' || /^application\/grpc[+;]/.test(contentType);
}
