/**
 * A kit holds everything that the shared tests need to know about one built-in format. It lies in test/formats/NAME/kit.ts, and kits.ts lists
 * it. The shared tests loop over the kits, so none of them changes for a new format. test/formats/composer/ is a kit with most parts.
 *
 * `npm test formats/kits` says which parts a kit still lacks. The comment of each part names the tests that use it, as words for `npm test`.
 *
 * Most test processes load all kits. A kit therefore builds its packages inside functions. Only a few small ones may be constants.
 */

import type { Table } from '../bad-inputs/rows.js'
import type { FuzzTarget } from '../fuzz/target.js'
import type { AdvisoryRange } from './kit-parts/advisory-range.js'
import type { ClientVisit } from './kit-parts/client-visit.js'
import type { ImportCases } from './kit-parts/imports.js'
import type { LockFileCases } from './kit-parts/lock-files.js'
import type { PublishingCases } from './kit-parts/publishing.js'
import type { RouteFacts } from './kit-parts/routes.js'
import type { SamplePackage } from './kit-parts/sample.js'
import type { UpstreamFacts } from './kit-parts/upstream.js'
import type { Script } from './script.js'

export interface FormatKit {
  /** The `name` of the format. */
  format: string
  /**
   * The requests of the format's clients, with the replies that they expect. They run in every kind of repository, at the primary and at nodes,
   * under leases, in stages and snapshots, and as damaged copies. Tests: `formats/matrix formats/leased formats/publish-to fuzz/requests
   * node/pushed-files releases/promotion-formats releases/sealed-stage releases/snapshot-formats`.
   */
  script: Script
  /**
   * A small package under any name, for the tests of rights, rules, quarantine and retention. Tests: `access/ formats/views formats/retention
   * formats/blocked-names formats/lost-bytes admission/formats administration-system`.
   */
  sample: SamplePackage
  /** How to ask each route of the format for the sample package, and what the route demands. Tests: those of `sample`. */
  routes: RouteFacts
  /** Publishes with known results: facts, simultaneous publishes, a version that returns, a bundled package, and bare files. */
  publishing: PublishingCases
  /** Files as another registry offers them. Tests: `import/formats import/own-protocol`. */
  imports: ImportCases
  /**
   * How a real client fetches the sample package `moss`. `url` is that of a public repository at a node, without a trailing slash. `folder` is
   * the client's empty home. CI installs the client with the script test/formats/NAME/install-clients.sh, if there is one: see test/README.md.
   * Test: `every-format`.
   */
  client(url: string, folder: string): ClientVisit | Promise<ClientVisit>
  /** Malformed uploads that the format must refuse. Required unless the format `isPlain`. Test: `bad-inputs/formats`. */
  badInputs?: Table
  /**
   * Each function of the format that parses bytes from outside, with valid inputs, of which it gets damaged copies. test/fuzz/target.ts and
   * test/fuzz/format-targets.ts make the targets. A format with `upstream.listing` needs a `listing(…)`, unless it has `upstream.indexSets` or
   * lists in sections, and a format with `installed` needs an `installedFile(…)`. Lock files are fuzzed from `lockFiles`, and need no target.
   * Test: `fuzz/readers`.
   */
  readers?(): FuzzTarget[]
  /** What a real upstream answers. Required if the format has `upstream`. Tests: `upstream/probe formats/hosted-names`. */
  upstream?: UpstreamFacts
  /** Valid and invalid lock files. Required if the format has `lock`. Tests: `formats/locks fuzz/readers`. */
  lockFiles?(): LockFileCases
  /** Ranges of versions as OSV writes them. Required if the format has `advisories`. Test: `advisories/matching`. */
  advisoryRanges?: AdvisoryRange[]
}
