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

export const MAIN_CLIENTS: readonly BuildClient[] = [npm, pip, maven, cargo]
export const MORE_CLIENTS: readonly BuildClient[] = [npmCi, pnpm, uv, gradle, go, apt, conda, image]
