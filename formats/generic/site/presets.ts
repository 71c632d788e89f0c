/** The download sites whose layouts Cairn knows, by the word that an administrator gives as `preset`. */
import { forge, RELEASE_KINDS } from './forge.js'
import { jsr } from './jsr.js'
import { node } from './node.js'
import { inFolder, probeOf, type SitePreset } from './preset.js'

const rustup: SitePreset = {
  kinds: [
    [/(?:^|\/)dist\/(?:staging\/)?channel-[^/]+$|(?:^|\/)release-stable\.toml$/, 'index'],
    [/(?:^|\/)rustup\/(?:dist\/|[^/]+$)|(?:^|\/)dist\/[^/]{1,100}-(?:beta|nightly)[^/]{0,100}$/, 'moving'],
  ],
  checksums: inFolder('*.sha256'),
  companions: ['.sha256', '.asc'],
  probe: probeOf('dist/channel-rust-stable.toml', /^manifest-version = /m),
}

const uvPython: SitePreset = {
  checksums: inFolder('SHA256SUMS', '*.sha256'),
  layout: /\d{8}\/cpython-[^/]+$/,
}

const go: SitePreset = {
  kinds: [[/(?:^|\/)VERSION$/, 'index']],
  parameters: ['mode', 'include', 'm'],
  checksums: inFolder('*.sha256'),
  companions: [],
  layout: /(?<=\/)go\d[^/]+$/,
}

const gradle: SitePreset = {
  kinds: [[/(?:^|\/)versions\//, 'index']],
  checksums: inFolder('*.sha256'),
  companions: [],
  layout: /(?<=\/)distributions(?:-snapshots)?\/gradle-[^/]+$/,
}

/** Libraries belong into a Maven repository, whose rules and advisories know them. */
const maven: SitePreset = {
  kinds: [
    [/(?:^|\/)maven-metadata\.xml$/, 'index'],
    [/-SNAPSHOT\.[^/]{1,10}$/, 'moving'],
  ],
  checksums: inFolder('*.sha512', '*.sha1'),
  offers: /^(?:org\/apache\/maven\/(?:apache-maven|wrapper)|maven\/mvnd)\//,
  layout: /(?<=\/)(?:org\/apache\/maven|maven\/mvnd)\/.{1,300}$/,
}

const playwright: SitePreset = { checksums: () => [] }

const cypress: SitePreset = {
  kinds: [
    [/(?:^|\/)desktop\.json$/, 'index'],
    [/(?:^|\/)desktop(?:$|\/(?!\d+\.\d+\.\d))/, 'moving'],
  ],
  parameters: ['platform', 'arch'],
  checksums: () => [],
  checksumIn: (headers) => {
    const hex = headers.get('x-amz-meta-checksum') ?? ''
    return /^[0-9a-f]{128}$/.test(hex) ? { algorithm: 'sha512', hex } : undefined
  },
  companions: [],
}

/** Bazel compares each archive with a checksum in the project or the registry. */
const bazel: SitePreset = {
  kinds: [[/(?:^|\/)(?:modules\/[^/]+\/metadata|bazel_registry)\.json$/, 'index'], ...RELEASE_KINDS],
  checksums: (path) => (/(?:^|\/)modules\//.test(path) ? [] : inFolder('*.sha256')(path)),
  companions: [],
  addresses: () => [],
}

/** Its documents are signed, and brew verifies them. */
const homebrew: SitePreset = {
  kinds: [[/\.(?:json|txt)$/, 'index']],
  checksums: () => [],
  companions: [],
  probe: probeOf('formula.jws.json', /"payload"/),
}

export const PRESETS = {
  node,
  rustup,
  'uv-python': uvPython,
  go,
  gradle,
  maven,
  playwright,
  cypress,
  forge,
  jsr,
  bazel,
  homebrew,
} satisfies Record<string, SitePreset>

export type PresetName = keyof typeof PRESETS

export function isPresetName(name: unknown): name is PresetName {
  return typeof name === 'string' && Object.hasOwn(PRESETS, name)
}
