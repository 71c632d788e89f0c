/** What the tests of imports need to know about a format. Paths are those of items at a source (`SourceItem` in primary/import/source.ts). */
import type { ScriptedFile } from '../../support/scripted-source.js'

export interface ImportCases {
  /** The files that a source offers; one valid package is enough. They are imported, imported again without a change, and deleted. */
  files(): ScriptedFile[]
  /** Other bytes for some of these paths, which a later round must follow. Default: none. */
  replaced?(): Record<string, string | Uint8Array>
  /** The paths that the report marks, because a client could not publish them today. Default: none. */
  marked?(): string[]
  /** Matches the files that Cairn makes itself, and that stay when all packages are deleted. Default: there are none. */
  generated?: RegExp
  /** For a format with `inventory`: what its script has published is imported from another Cairn by the format's own protocol. */
  listing?:
    | {
        /** Values for `--option`. Default: none. */
        options?: string[]
        /** Matches the published files that must come along. Default: those with the endings of the format's bare files. */
        files?: RegExp
      }
    | 'tested apart'
}
