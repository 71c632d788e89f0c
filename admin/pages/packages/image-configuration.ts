/** Finds the configuration of an image among its files, and reads from it which command made each layer. */

import { z } from 'zod'
import { contentsShape } from '../../../protocol/rest/shapes/contents.js'
import type { versionShape } from '../../../protocol/rest/shapes/packages.js'
import { checked } from '../../../protocol/runtime/reading/checked.js'
import { checkJsonBudget } from '../../../protocol/runtime/reading/json-budget.js'
import { apiBelow, type RestReader } from '../../rest.js'

const MOST_VALUES = 20_000

const manifest = z.object({ config: z.object({ digest: z.string() }) })
const configuration = z.object({
  history: z.array(z.object({ created_by: z.string().default(''), empty_layer: z.boolean().default(false) })),
})

/** The path of the file; undefined: there is none. */
export async function configurationOf(
  rest: RestReader,
  { repository, files, path }: z.output<typeof versionShape>,
): Promise<string | undefined> {
  if (path === null) return undefined
  const { text } = (await rest.find(apiBelow`/repositories/${repository}/contents/${path}`, contentsShape)) ?? {}
  const digest = checked(manifest, parsed(text ?? '')).data?.config.digest.replace(/^.*:/, '')
  return files.find(({ held, checksums }) => held && checksums.sha256 === digest)?.path
}

/** One command for each layer, the lowest first. Empty if the configuration does not tell, or if its history does not fit the layers. */
export async function layerCommands(rest: RestReader, image: z.output<typeof versionShape>): Promise<string[]> {
  const path = await configurationOf(rest, image)
  if (path === undefined) return []
  const file = await rest.find(apiBelow`/repositories/${image.repository}/contents/${path}`, contentsShape)
  const history = checked(configuration, parsed(file?.text ?? '')).data?.history ?? []
  const commands = history.filter(({ empty_layer }) => !empty_layer).map(({ created_by }) => asWritten(created_by))
  return commands.length === image.facts.layers.length ? commands : []
}

/** Builders record the shell that ran a line of a Dockerfile, and BuildKit adds its name. */
function asWritten(command: string): string {
  return command
    .replace(/^\/bin\/sh -c #\(nop\) */, '')
    .replace(/^(?:RUN )?\/bin\/sh -c /, 'RUN ')
    .replace(/ # buildkit$/, '')
    .replace(/\s+/g, ' ')
}

function parsed(text: string): unknown {
  try {
    checkJsonBudget(text, 'The document', MOST_VALUES)
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
