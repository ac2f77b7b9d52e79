# Configuration of `make dist`.
version: 2
project_name: kith
dist: bin/dist
builds:
  - main: ./cmd/kith
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -pgo=cmd/kith/release.pgo]
    ldflags: ["-s -w -X main.commit={{.Env.KITH_COMMIT}}"]
    goos: [linux, darwin]
    goarch: [amd64, arm64]
archives:
  - wrap_in_directory: true
    files: [LICENSE, {src: bin/THIRD-PARTY-NOTICES, strip_parent: true}, "*.md", actors/GLOSSARY.md, actors/reaper/README.md, "internal/store/*/README.md", docs, configs, "examples/*.m*", examples/kotlin]
nfpms:
  - formats: [deb]
    description: Live-location server that shows people the friends near them
    maintainer: Kith maintainers
    license: Apache-2.0
    section: net
    dependencies: [ca-certificates]
    contents:
      - {src: configs/kith.service, dst: /usr/lib/systemd/system/kith.service}
      - {src: configs/debian/package.conf, dst: /usr/lib/systemd/system/kith.service.d/package.conf}
      - {src: configs/kith.example.yaml, dst: /usr/share/doc/kith/kith.example.yaml}
      - {src: configs/nginx.conf, dst: /usr/share/doc/kith/nginx.conf}
      - {src: configs/haproxy.cfg, dst: /usr/share/doc/kith/haproxy.cfg}
      - {src: configs/alerts.yaml, dst: /usr/share/doc/kith/alerts.yaml}
      - {src: configs/grafana.json, dst: /usr/share/doc/kith/grafana.json}
      - {src: LICENSE, dst: /usr/share/doc/kith/copyright}
      - {src: bin/THIRD-PARTY-NOTICES, dst: /usr/share/doc/kith/THIRD-PARTY-NOTICES}
    scripts:
      postinstall: configs/debian/postinst
      preremove: configs/debian/prerm
snapshot:
  version_template: "{{.Env.KITH_RELEASE}}"
