# Packages for Debian and Red Hat. `make package` fills in VERSION and ARCH; paths are those of its staging directory.
name: ballast
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: database
priority: optional
maintainer: Ballast <ballast@ballastdb.example>
description: |
  a replicated database for prepaid balances
  Ballast keeps prepaid balances and in-flight usage correct on three or more
  machines: every change is agreed by a majority and on their disks before it is
  acknowledged, a leader is elected instead of restarted by hand.
  .
  Installing makes neither data nor a cluster; upgrading restarts nothing.
homepage: https://github.com/ballastdb/ballast
license: Apache-2.0
umask: 0o022
recommends: [ca-certificates, tzdata]
# The unit reloads with /bin/kill, and systemd's tools make the account and its directories.
overrides:
  deb:
    depends:
      - procps
      - systemd | systemd-standalone-sysusers | systemd-sysusers
      - systemd | systemd-standalone-tmpfiles | systemd-tmpfiles
  rpm:
    depends: [util-linux, systemd]
contents:
  - {src: "bin/ballastd", dst: /usr/bin/ballastd, file_info: {mode: 0755}}
  - {src: "bin/ballast", dst: /usr/bin/ballast, file_info: {mode: 0755}}
  - {src: deploy/ballastd.service, dst: /lib/systemd/system/ballastd.service, file_info: {mode: 0644}, packager: deb}
  - {src: deploy/ballastd.service, dst: /usr/lib/systemd/system/ballastd.service, file_info: {mode: 0644}, packager: rpm}
  - {src: deploy/ballast-workers.service, dst: /lib/systemd/system/ballast-workers.service, file_info: {mode: 0644}, packager: deb}
  - {src: deploy/ballast-workers.service, dst: /usr/lib/systemd/system/ballast-workers.service, file_info: {mode: 0644}, packager: rpm}
  - {src: deploy/ballast.sysusers, dst: /usr/lib/sysusers.d/ballast.conf, file_info: {mode: 0644}}
  - {src: deploy/ballast.tmpfiles, dst: /usr/lib/tmpfiles.d/ballast.conf, file_info: {mode: 0644}}
  - {src: deploy/ballastd.toml, dst: /etc/ballast/ballastd.toml, type: config|noreplace, file_info: {mode: 0644}}
  - {src: "man/*.1.gz", dst: /usr/share/man/man1/, file_info: {mode: 0644}}
  - {src: "completions/ballast.bash", dst: /usr/share/bash-completion/completions/ballast, file_info: {mode: 0644}}
  - {src: "completions/_ballast", dst: /usr/share/zsh/vendor-completions/_ballast, file_info: {mode: 0644}, packager: deb}
  - {src: "completions/_ballast", dst: /usr/share/zsh/site-functions/_ballast, file_info: {mode: 0644}, packager: rpm}
  - {src: "completions/ballast.fish", dst: /usr/share/fish/vendor_completions.d/ballast.fish, file_info: {mode: 0644}}
  - {src: deploy/alerts/ballast.yaml, dst: /usr/share/ballast/alerts/ballast.yaml, file_info: {mode: 0644}}
  - {src: "deploy/balancers/*", dst: /usr/share/ballast/balancers/, file_info: {mode: 0644}}
  - {src: deploy/grafana/ballast.json, dst: /usr/share/ballast/grafana/ballast.json, file_info: {mode: 0644}}
  - {src: docs, dst: /usr/share/doc/ballast, type: tree}
  - {src: "copyright", dst: /usr/share/doc/ballast/copyright, file_info: {mode: 0644}}
  - {src: "THIRD-PARTY", dst: /usr/share/doc/ballast/THIRD-PARTY, file_info: {mode: 0644}}
  - {src: "changelog.gz", dst: /usr/share/doc/ballast/changelog.gz, file_info: {mode: 0644}}
  - {src: "CHANGELOG.md.gz", dst: /usr/share/doc/ballast/CHANGELOG.md.gz, file_info: {mode: 0644}}
  - {src: deploy/lintian-overrides, dst: /usr/share/lintian/overrides/ballast, file_info: {mode: 0644}, packager: deb}
scripts:
  preinstall: deploy/scripts/preinstall.sh
  postinstall: deploy/scripts/postinstall.sh
  preremove: deploy/scripts/preremove.sh
  postremove: deploy/scripts/postremove.sh
deb:
  compression: xz
