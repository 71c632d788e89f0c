/** What the primary needs to look ahead (protocol/registry/ahead/): the memory of builds, which it keeps in a file, and its way of making guesses. */

import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { archiveReader } from '../../../formats/contents.js'
import { PastBuilds } from '../../../protocol/registry/ahead/past-builds.js'
import { FileLicences } from '../../../protocol/registry/kinds/file-facts.js'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import { onlyHere } from '../../../protocol/registry/kinds/recorded.js'
import { unopened } from '../../../protocol/registry/kinds/remote/guessing.js'
import type { AheadOptions } from '../../../protocol/registry/serving/open.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { UpstreamOrigin } from '../upstream/origin.js'

export interface PrimaryAheadParts {
  /** The content store itself, which neither notes uses nor fetches evicted files again. */
  blobs: Blobs
  origin: Pick<UpstreamOrigin, 'guess' | 'drafts' | 'draftListing' | 'draftFile'>
  life: Lifetime
}

const SAVE_MS = 60_000
const savedShape = z.array(z.tuple([z.string(), z.array(z.string())]))

export async function openAhead(data: string, { blobs, origin, life }: PrimaryAheadParts): Promise<AheadOptions> {
  const here = onlyHere(blobs)
  const fail = (error: unknown) => Promise.reject(notGuessed(error))
  return {
    memory: await keptBuilds(join(data, 'builds.json'), life),
    check: (repository, name) => origin.guess(repository, name),
    drafts: {
      listings: origin.drafts.listings,
      files: origin.drafts.files,
      draftListing: (...asked) => origin.draftListing(...asked),
      draftFile: (...asked) => origin.draftFile(...asked),
    },
    blobs: {
      has: here.has,
      open: async (file, scope) => unopened(file, 'cache', () => here.open(file, scope).catch(fail)),
    },
    licences: new FileLicences(archiveReader()),
    life,
  }
}

/** A file that is missing or damaged only means that the next builds get no guesses. */
async function keptBuilds(file: string, life: Lifetime): Promise<PastBuilds> {
  const saved = savedShape.safeParse(jsonIn(await readFile(file, 'utf8').catch(() => '')))
  const builds = new PastBuilds(saved.data)
  let savedRevision = builds.revision
  const save = async () => {
    const { revision } = builds
    if (revision === savedRevision) return
    await writeFile(`${file}.new`, JSON.stringify(builds), { mode: 0o600 })
    await rename(`${file}.new`, file)
    savedRevision = revision
  }
  life.onClose(() => save().catch(() => undefined))
  life.regularly(save, SAVE_MS, 'the memory of builds was not kept')
  return builds
}
