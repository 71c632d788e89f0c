/**
 * The capability number, which a node sends with each heartbeat. It rises by one whenever nodes learn something that the primary must be
 * able to rely on, also between releases. Add a line here for each step, and a row to primary/fleet/unenforced.ts if older nodes let
 * something pass that they should refuse. Never change a line.
 *
 *  1: 0.1.0, early builds. They send no number
 *  2: 0.1.0, late builds: rules of the registry and of projects; blocks of images under any name; licences by their SPDX identifiers;
 *     denies in every spelling of a name. They send no number, but are the first to report `traffic.toClients`
 *  3: 0.2.0: a node that is behind, as after its start, does not answer by outdated rights and rules
 *  4: 0.2.0: corrections of the signed time (log/signed-time.ts); `clockMs` in heartbeats
 *  5: 0.2.0: sync policies with `newest`, `platforms` and globs over tags (sync-policy.ts)
 *  6: 0.2.0: listings with versions whose entries are fetched on demand (`DocumentSource.needsEntry`)
 *  7: 0.2.0: download sites: moving paths, queries, and the blocks of other repositories (format/download-site.ts)
 *  8: 0.2.0: a rule that names a moving version covers its builds (`Grammar.baseOf`)
 *  9: 0.2.0: grants with exceptions (access/grant-paths.ts)
 */
export const CAPABILITY = 9

export function capabilityOf(heartbeat: {
  capability?: number | undefined
  traffic?: { toClients?: number | undefined } | undefined
}): number {
  return heartbeat.capability ?? (heartbeat.traffic?.toClients === undefined ? 1 : 2)
}
