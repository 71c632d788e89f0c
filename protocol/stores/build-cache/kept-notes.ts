/** A small JSON file beside the entries. Whatever it says can be found out again, so one that is damaged or cannot be written is no error. */

import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { z } from 'zod'
import { jsonIn } from '../../runtime/reading/json-in.js'

export class KeptNotes<Notes> {
  readonly #path: string
  readonly #schema: z.ZodType<Notes>
  #saved = ''

  constructor(path: string, schema: z.ZodType<Notes>) {
    this.#path = path
    this.#schema = schema
  }

  async read(): Promise<Notes | undefined> {
    this.#saved = await readFile(this.#path, 'utf8').catch(() => '')
    return this.#schema.safeParse(jsonIn(this.#saved)).data
  }

  /** Writes only what has changed. Calls must not overlap. */
  async save(notes: Notes): Promise<void> {
    const text = JSON.stringify(notes)
    if (text === this.#saved) return
    try {
      await mkdir(dirname(this.#path), { recursive: true })
      await writeFile(`${this.#path}.new`, text)
      await rename(`${this.#path}.new`, this.#path)
      this.#saved = text
    } catch {
      // The next call tries again.
    }
  }
}
