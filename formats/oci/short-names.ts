/**
 * Docker's clients turn `base` into `library/base` only for their default registry. Behind the name of another host they ask for `base`,
 * which that registry does not have. Ollama's names may have capital letters, whose case its registries ignore. The path is corrected before
 * access and rules are checked, so all spellings are one image.
 */
import type { Format, FormatSetting } from '../../protocol/format/format.js'

export const SHORT_NAMES: Readonly<Record<string, FormatSetting>> = {
  short_names: {
    description: 'The namespace of images whose name has no slash, for upstreams that keep their official images there',
    values: ['library'],
    isForAllTypes: true,
  },
}

const SHORT = /^\/v2\/(?=[^/]+\/(?:(?:manifests|blobs|tags|referrers)\/[^/]+|blobs\/uploads\/[^/]*)$)/

const NAME = /^.+(?=\/(?:manifests|blobs)\/[^/]+$)/

export const ownPath: NonNullable<Format['ownPath']> = (written, { settings, type }, method = 'GET') => {
  const isPull = type !== 'local' && method === 'GET'
  const path = isPull && /[A-Z]/.test(written) ? written.replace(NAME, (name) => name.toLowerCase()) : written
  return settings?.short_names === undefined ? path : path.replace(SHORT, `/v2/${settings.short_names}/`)
}
