/**
 * The sample package of a format. Tests publish it under names such as `violet`, `moss` and `absent`, which are words of lowercase letters, and
 * then look for that word in replies and in paths. The package's name and the paths of its files must therefore contain the word.
 */
import type { KitRequest } from './request.js'

export interface SamplePackage {
  /** The requests that publish exactly one version, in order. The same name must always give the same bytes. */
  publish(name: string): KitRequest[]
  /** The path at which the package's main file is stored and can be downloaded, with a leading slash. */
  file(name: string): string
  /**
   * The text before the name in the paths that grants apply to, which are the `subject` of a route and the paths of stored files. It is `acme/`
   * for a package `acme/violet` whose files lie in `acme/violet/`. Default: these paths begin with the name.
   */
  prefix?: string
  /** The files of all packages lie side by side in the folder `prefix`. Default: each package has the folder `prefix` + name + `/`. */
  sharesFolder?: true
  /** The package and its version as the audit trail names them, such as `acme/violet 1.0.0`. COMMIT stands for a commit's hash. */
  label(name: string): string
  /** Matches the paths of files that are removed with the version, but are restored one by one. Default: all files return with it. */
  restoredApart?: RegExp
}
