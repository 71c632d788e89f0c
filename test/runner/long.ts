/**
 * Folders and files that take more than 10 s of processor time. `npm test` leaves them to `npm test -- --all`, where they start first, and to
 * the share of CI (share.ts). The quickstart, the test with a real client for each format, and a feature's only quick test are not listed.
 */
const LONG = [
  'access/',
  'advisories/',
  'releases/',
  'bad-inputs/',
  'build-cache/sharing.',
  'clients/',
  'deploy/connect/command.',
  'deploy/embedded.',
  'deploy/ephemeral.',
  'deploy/npm-start.',
  'deploy/package.',
  'deploy/up.',
  'faults/',
  'formats/archive/zip.',
  'formats/generic/sites/commands.',
  'formats/leased.',
  'formats/matrix.',
  'fuzz/readers.',
  'fuzz/requests.',
  'quarantine.',
  'history.',
  'import/',
  'machines/keychain.',
  'machines/travelling.',
  'matrix.',
  'node/catch-up.',
  'node/killed.',
  'node/mesh/parts.',
  'node/mesh/simulation.',
  'node/mesh/swarm.',
  'node/link/arriving.',
  'node/patches/fleet.',
  'operating/',
  'plugins.',
  'primary/backups/packs.',
  'primary/console.',
  'primary/ldap.',
  'primary/packages/admission/formats.',
  'primary/packages/index-sets/members.',
  'primary/packages/upstream/files.',
  'primary/packages/upstream/npm.',
  'primary/integrations/configuration/sections.',
  'primary/integrations/plugins/isolation.',
  'primary/saml.',
  'protocol/deltas/patches.',
  'protocol/foreign/interfaces.',
  'protocol/http/flow.',
  'protocol/runtime/bzip2.',
  'protocol/runtime/unpacking.',
  'returns.',
  'simulation/',
  'simultaneous.',
]

/** These files of each format's kit run real clients. */
const LONG_IN_KITS = /^formats\/\w+\/(?:comparison|real-packages)[.-]/

export function isLong(file: string): boolean {
  return LONG.some((start) => file.startsWith(start)) || LONG_IN_KITS.test(file)
}
