/**
 * Maven repositories for mvn, Gradle, sbt and Ivy: files in the layouts of Maven and Ivy, and metadata generated from the records. A release
 * is written once; a snapshot version receives any number of builds.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { problem } from '../protocol/http/status.js'
import { bareFiles } from './maven/bare-file.js'
import { packageClients } from './maven/clients.js'
import { isComplete, isPluginVersion } from './maven/entry.js'
import { layout } from './maven/export-layout.js'
import { facts } from './maven/facts.js'
import { get } from './maven/get.js'
import { installed } from './maven/installed.js'
import { canonicalName, inIvyLayouts, listedFolder } from './maven/ivy-layout.js'
import { folderOf, roleOf, snapshotOf } from './maven/layout.js'
import { lock } from './maven/lock.js'
import { mentionedIn, namesAround } from './maven/mirrored-path.js'
import { nexus } from './maven/nexus.js'
import { SETTINGS } from './maven/policy.js'
import { promotion } from './maven/promotion.js'
import { put } from './maven/put.js'
import { remove, removedWith, restoredWith } from './maven/remove.js'
import { places } from './maven/snapshot.js'
import { upkeep } from './maven/upkeep.js'
import { upstream } from './maven/upstream.js'
import { compareVersions } from './maven/version-order.js'
import { storedLicence } from './text/facts.js'

export const maven: Format = {
  name: 'maven',
  alias: 'maven2',
  title: 'Maven',
  synonyms: ['java', 'gradle'],
  sign: { letters: 'jar', colour: '#b0401a' },
  nexus,
  hashes: ['md5', 'sha1', 'sha512'],
  routes: [
    read('/:path*', get), //
    write('PUT', '/:path*', put),
    write('DELETE', '/:path*', remove, { action: 'delete' }),
  ],
  /** Maven 3.9 treats a 404 with problem+json as a failed transfer, not as an absent file, so a 404 is sent as plain text. */
  error: (error, status, request) =>
    status === 404
      ? { status, headers: { 'content-type': 'text/plain; charset=utf-8' }, body: `${error.message}\n` }
      : problem(error, request),
  upstream,
  removedWith,
  restoredWith,
  settings: SETTINGS,
  upkeep,
  grammar: {
    licence: storedLicence,
    // A parent with the licence may be deployed after its module.
    entriesMayLackLicence: true,
    listsNoSiblingDigests: true,
    whyNoName: (glob) =>
      /[:*]/.test(glob)
        ? undefined
        : `A Maven package is named GROUP:ARTIFACT, so ${glob} matches none. Write "*:${glob}" or "${glob}:*"`,
    hasSoftPins: true,
    name: canonicalName,
    path: (name) => listedFolder(name) ?? folderOf(name),
    inOtherLayouts: inIvyLayouts,
    mentioned: mentionedIn,
    compare: compareVersions,
    baseOf: snapshotOf,
    enclosing: namesAround,
    roleOf,
  },
  promotion,
  // The entry describes the POM.
  merging: {
    entry: ({ present, earlierEntry, returning }) =>
      returning.some(({ path }) => path.endsWith('.pom')) ? earlierEntry : present.meta,
  },
  facts,
  dependencies: async () => (await import('./maven/needs.js')).readDependencies,
  nextRequests: async () => (await import('./maven/next.js')).readNextRequests,
  installed,
  advisories: { ecosystems: ['Maven'], archives: ['Maven'] },
  purl: { name: (coordinates) => coordinates.replace(':', '/') },
  isVersion: ({ version }) => !isPluginVersion(version),
  isComplete,
  places,
  lock,
  // Maven reads MAVEN_ARGS since version 3.9.
  bareFiles,
  imports: async () => (await import('./maven/imported.js')).imports,
  signatures: async () => (await import('./maven/signatures.js')).signatures,
  packageClients,
  layout,
}
