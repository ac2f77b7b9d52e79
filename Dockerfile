# Go compiles for the target, so no step needs emulation.
FROM --platform=$BUILDPLATFORM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=
ARG TARGETARCH
RUN GOARCH="$TARGETARCH" make build PGO=1 VERSION="$VERSION" && sh scripts/notices.sh >bin/THIRD-PARTY-NOTICES && mkdir /empty && touch /.kith-image

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/bin/kith /usr/local/bin/kith
COPY --from=build /src/LICENSE /src/bin/THIRD-PARTY-NOTICES /
# By this file, kith knows that its configuration is in the volume.
COPY --from=build /.kith-image /
COPY --from=build --chown=65532:65532 /empty /data
COPY --from=build --chown=65532:65532 /empty /tmp
USER 65532:65532
# Temporary files go to the volume, because the root may be read-only.
ENV PATH=/usr/local/bin KITH_NODE_DATA=/data TMPDIR=/data
VOLUME /data
EXPOSE 8080 7946 7946/udp 7947
HEALTHCHECK CMD ["kith", "status", "--live"]
ENTRYPOINT ["kith"]
CMD ["serve"]
