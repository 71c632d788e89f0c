/**
 * Folders and files that take more than 10 s of processor time. `npm test` leaves them to `npm test -- --all`, where they start first, and to
 * the share of CI (share.ts). Only the quickstart is missing here.
 */
const LONG = [
  'access/',
  'advisories/',
  'releases/',
  'bad-inputs/',
  'clients/',
  'deploy/connect/command.',
  'deploy/ephemeral.',
  'deploy/npm-start.',
  'deploy/package.',
  'deploy/up.',
  'faults/',
  'formats/archive/zip.',
  'formats/leased.',
  'formats/matrix.',
  'fuzz/readers.',
  'fuzz/requests.',
  'quarantine.',
  'history.',
  'import/',
  'matrix.',
  'node/catch-up.',
  'node/mesh/simulation.',
  'node/mesh/swarm.',
  'node/patches/fleet.',
  'operating/',
  'plugins.',
  'primary/console.',
  'primary/packages/upstream/npm.',
  'primary/integrations/configuration/sections.',
  'primary/integrations/plugins/isolation.',
  'primary/saml.',
  'protocol/deltas/patches.',
  'protocol/foreign/interfaces.',
  'protocol/http/flow.',
  'protocol/runtime/bzip2.',
  'returns.',
  'simulation/',
  'simultaneous.',
]

export function isLong(file: string): boolean {
  return LONG.some((start) => file.startsWith(start))
}
