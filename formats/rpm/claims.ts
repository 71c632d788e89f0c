/**
 * dnf installs a package that obsoletes a name in place of the package of that name, and replaces that one in an upgrade. One that provides
 * the name may satisfy a dependency on it. The claim gets a name that no package can have, which keeps the XML whole however it is written.
 */
import type { EntryShape } from '../../protocol/format/index-set.js'
import { isName } from './name.js'

const CLAIMS = /<rpm:(provides|obsoletes)>[\s\S]*?(?:<\/rpm:\1>|$)/g
/** `NAME(x86-64)` is the name for one architecture. */
const CLAIMED = /( name=["'])([\w.+-]+)((?:\([a-z0-9]+-(?:32|64)\))?)(?=["'])/g

export const withoutClaims: NonNullable<EntryShape['withoutClaims']> = (entry, isTaken) =>
  entry.replace(CLAIMS, (claims) =>
    claims.replace(CLAIMED, (whole, start: string, name: string, architecture: string) =>
      isName(name) && isTaken(name) ? `${start}upstream(${name})${architecture}` : whole,
    ),
  )
