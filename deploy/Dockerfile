# From the top of the repository: docker build -f deploy/Dockerfile -t localhost/quorate .
FROM node:26-bookworm AS build
WORKDIR /src
COPY . .
RUN node scripts/setup.mjs && node scripts/bundle.mjs && sh deploy/make-root.sh

FROM scratch
COPY --from=build /src/out/root /
COPY --from=build /src/out/quorate /opt/quorate
COPY --from=build --chown=65532:65532 /src/out/state /var/lib
# No ETCD_ variable is set here, because the server refuses a flag whose variable is also set.
ENV PATH=/usr/local/bin:/bin
ENV QUORATE_HEALTH_URL=http://127.0.0.1:2379/readyz
USER 65532:65532
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
EXPOSE 2379 2380
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
  CMD ["node", "-e", "fetch(process.env.QUORATE_HEALTH_URL).then(({ ok }) => process.exit(ok ? 0 : 1))"]
CMD ["quorate"]
