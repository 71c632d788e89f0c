/** What a file of an upstream says about the package that it belongs to. */
import type { Manifest } from '../contract/records/packages.js'

/** What a package says about itself. `meta`: the part of its entry that rules read. */
export type PackageIdentity = Pick<Manifest, 'package' | 'version' | 'meta'>
