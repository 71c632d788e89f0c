/** Reads the text of a plan. Each look at an import needs its plan, and YAML is slow, so the last few plans are remembered. */

import { LineCounter, parseDocument, visit } from 'yaml'
import { placeOfRepeatedKey } from '../../formats/text/yaml-document.js'
import { ownFormatName } from '../../protocol/format/own-name.js'
import { lru } from '../../protocol/runtime/lru.js'
import { plainYaml } from '../../protocol/runtime/pasted-yaml.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { checkPlan, type ImportPlan, invalidPlan } from './plan.js'

const known = lru<ImportPlan>(8)

/** Throws `invalid` with the place of the first fault, or `too_large`. Callers share the result, and do not change it. */
export async function parsePlan(text: string): Promise<ImportPlan> {
  const plan = known.get(text) ?? (await readPlan(Buffer.from(text), undefined, { client: 'imports' }))
  // The reader's thread does not know the formats of modules.
  const { formats } = await import('../../formats/index.js')
  for (const planned of plan.repositories) planned.format = ownFormatName(formats, planned.format)
  known.set(text, plan)
  return plan
}

export const readPlan = reader({
  module: new URL('./plan.reader.js', import.meta.url),
  what: 'The plan',
  mostBytes: 16 * 1024 * 1024,
  inPlaceBytes: 8 * 1024,
  read(bytes: Buffer, _: undefined): ImportPlan {
    const lineCounter = new LineCounter()
    const notYaml = (code: string, at: number) =>
      invalidPlan(`is not YAML (${code} in line ${lineCounter.linePos(at).line})`)
    // The library would compare each key with all others.
    const document = parseDocument(plainYaml(bytes.toString()), {
      lineCounter,
      uniqueKeys: false,
      prettyErrors: false,
      logLevel: 'error',
    })
    const [fault] = document.errors
    if (fault) throw notYaml(fault.code, fault.pos[0])
    visit(document, {
      Map(_key, map) {
        const at = placeOfRepeatedKey(map)
        if (at !== undefined) throw notYaml('DUPLICATE_KEY', at)
      },
    })
    let value: unknown
    try {
      value = document.toJS()
    } catch {
      throw invalidPlan('has aliases that cannot be resolved')
    }
    return checkPlan(value)
  },
})
