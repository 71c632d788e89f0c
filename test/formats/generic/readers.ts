/** The readers of generic files, with valid inputs for the fuzzer. */
import { installedFile } from '../../fuzz/format-targets.js'
import type { FuzzTarget } from '../../fuzz/target.js'

export function readers(): FuzzTarget[] {
  return [installedFile('php/.registry/leaf.reg', 'a:1:{s:7:"release";s:5:"1.0.0";}')]
}
