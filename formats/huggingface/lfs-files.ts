/** GET /api/{kind}/{id}/lfs-files: each file in LFS once, with the first recorded commit that has it. */

import type { Reply } from '../../protocol/http/reply.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { longJson } from '../text/long-json.js'
import { CommitFiles } from './commit-files.js'
import { decodeEntry, MOST_FILES } from './entry.js'
import type { ModelCall } from './name.js'
import { requireCommit } from './revision.js'
import { gitIdOf } from './tree-file.js'

export async function listLfsFiles(call: ModelCall): Promise<Reply> {
  const { name, headers } = await requireCommit(call)
  const budget = new Budget(`The list of the files of ${name}`, { entries: MOST_FILES })
  const found = new Map<string, object>()
  let before = new CommitFiles()
  for await (const { meta, publishedAt } of call.repository.versions(name)) {
    const { files, date } = decodeEntry(meta)
    for (const path of await files.differencesFrom(before)) {
      if (pace.isDue) await pace.rest()
      const file = files.at(path)
      if (file?.sha256 === undefined || found.has(file.sha256)) continue
      budget.spend('entries')
      const { sha256: fileOid, size } = file
      found.set(fileOid, { fileOid, oid: gitIdOf(file), size, filename: path, pushedAt: date || publishedAt })
    }
    before = files
  }
  return longJson([...found.values()], headers)
}
