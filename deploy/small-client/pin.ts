/** The fleet that this client belongs to. The primary wrote it into the package, so the digest in the install line covers it. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ClientPin, clientPinSchema, PIN_FILE } from '../../protocol/contract/wire/client-offer.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { packageRoot } from '../root.js'

/** undefined: the package has come straight from a build. */
export function ownPin(): ClientPin | undefined {
  const file = join(packageRoot(), PIN_FILE)
  return existsSync(file) ? clientPinSchema.safeParse(jsonIn(readFileSync(file, 'utf8'))).data : undefined
}
