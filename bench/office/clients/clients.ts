/** All clients, in the order in which they build. */
import { apt } from './apt.js'
import { cargo } from './cargo.js'
import type { BuildClient } from './client.js'
import { conda } from './conda.js'
import { go } from './go.js'
import { image } from './image.js'
import { gradle, maven } from './java.js'
import { npm, npmCi, pnpm } from './npm.js'
import { pip, uv } from './python.js'

export const CLIENTS: readonly BuildClient[] = [npm, npmCi, pnpm, pip, uv, maven, gradle, cargo, go, apt, conda, image]
export const QUICK_CLIENTS: readonly BuildClient[] = [npm, pip, maven, cargo]
