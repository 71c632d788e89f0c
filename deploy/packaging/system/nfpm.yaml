# The Debian and the RPM package. `build` runs nfpm in a copy of this folder, with the program in `program`.
name: cairn
arch: ${ARCHITECTURE}
version: ${VERSION}
release: ${RELEASE}
section: devel
maintainer: Cairn <cairn@cairn.example>
license: Apache-2.0
description: |-
  distributed artifact registry
  A primary, and nodes that go on serving packages and images when it is gone.
umask: 0o022
contents:
  - { src: program, dst: /usr/lib/cairn, type: tree }
  - { src: /usr/lib/cairn/dist/deploy/cairn.js, dst: /usr/bin/cairn, type: symlink }
  - { src: program/LICENSE, dst: /usr/share/doc/cairn/copyright }
  - { src: 'cairn-*', dst: /usr/lib/systemd/system/ }
  # systemd reads these files as root. They may hold secrets.
  - { src: '*.env', dst: /etc/cairn/, type: config|noreplace, file_info: { mode: 0o600 } }
scripts:
  postinstall: after-install
  preremove: before-removal
overrides:
  deb: { depends: ['nodejs (>= 24.15)', 'libc6 (>= 2.28)', libstdc++6, passwd] }
  rpm: { depends: ['nodejs >= 1:24.15', libstdc++, shadow-utils] }
