/** Reads a go.mod behind the door (protocol/runtime/reading). */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { type GoMod, parseGoMod } from './go-mod.js'

/** In bytes. The go command has the same limit. */
export const GO_MOD_BYTES = 16 * 1024 * 1024
/** Requirements are only shown, and a version's entry keeps no more. */
const KEPT = 1000

export const readGoMod = reader({
  module: new URL('./go-mod.reader.js', import.meta.url),
  what: "The module's go.mod",
  mostBytes: GO_MOD_BYTES,
  read(bytes: Buffer, _: undefined): GoMod {
    const goMod = parseGoMod(bytes)
    return goMod.required ? { ...goMod, required: goMod.required.slice(0, KEPT) } : goMod
  },
})
