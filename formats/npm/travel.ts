/**
 * The settings with which lock files and projects of another office work. npm's `replace-registry-host` would also redirect the tarballs of
 * foreign hosts, and `omit-lockfile-registry-resolved` rewrites lock files, so the other addresses get the token that reads instead.
 */
import type { ClientFile, ClientRepository, ValueSetting } from '../../protocol/format/package-client.js'

const ABROAD = { isCredential: true, ifAbsent: true } as const

/** The name of a setting that counts for a URL and for all below it. */
export function keyAt(url: string, name: string): string {
  return `${url.replace(/^https?:/, '')}/:${name}`
}

/** An `_authToken` here would make Yarn 1 send the token of its own registry, which may be the one that publishes. */
export function npmTravelSettings(file: ClientFile, { otherSites, user, token }: ClientRepository): ValueSetting[] {
  return otherSites.map((site) => ({ file, key: keyAt(site, '_auth'), value: btoa(`${user}:${token}`), ...ABROAD }))
}

/** Yarn 1 splits such a name at its colons, so an address with a port cannot have one. */
export function oldYarnTravelSettings(file: ClientFile, { otherSites, token }: ClientRepository): ValueSetting[] {
  return otherSites
    .filter((site) => !new URL(site).host.includes(':'))
    .map((site) => ({ file, key: keyAt(site, '_header:authorization'), value: `Bearer ${token}`, ...ABROAD }))
}

/** The lock files of later versions have no addresses, but a project may name its registry. */
export function yarnTravelSettings(file: ClientFile, { otherSites, key, token }: ClientRepository): ValueSetting[] {
  const value = { npmAlwaysAuth: true, npmAuthToken: token }
  return otherSites.map((site) => ({ file, key: ['npmRegistries', `${site}/repository/${key}`], value, ...ABROAD }))
}
