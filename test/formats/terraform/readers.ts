/** The readers of Terraform, with valid inputs for the fuzzer. */
import { AT, dating, listing } from '../../fuzz/format-targets.js'
import type { FuzzTarget } from '../../fuzz/target.js'

export function readers(): FuzzTarget[] {
  return [
    listing('terraform', 'a/leaf', [
      {
        versions: [{ version: '1.0.0', protocols: ['5.0'], platforms: [{ os: 'linux', arch: 'arm' }] }],
      },
    ]),
    dating('terraform', 'a/leaf/aws/1.0.0.json', { published_at: AT }),
  ]
}
