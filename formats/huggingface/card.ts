/** Reads a model card: a README.md that begins with YAML. That may have megabytes of test results, of which only a few keys are then parsed. */
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { encodeFacts, factsOf, textsIn } from '../text/facts.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { parseYaml } from '../text/yaml.js'
import { composeYaml, YAML_IN_PLACE_BYTES } from '../text/yaml-document.js'
import type { CommitEntry } from './entry.js'

export const CARD = 'README.md'
export const MOST_CARD_BYTES = 4 * 1024 * 1024
/** In characters. Each commit repeats the text. */
const KEPT_TEXT = 32 * 1024
const WHAT = `The metadata of ${CARD}`
/** A card is refused if these keys cannot be read. */
const KEYS = /^["']?(?:license|license_name|tags|pipeline_tag|library_name|pretty_name)["']? ?:/gm
const FURTHER_KEYS = /^["']?(?:language|base_model|datasets|metrics|task_categories|size_categories)["']? ?:/gm

export function splitCard(card: string): { yaml: string; readme: string } {
  const text = card.trimStart()
  const end = /^---\r?\n/.test(text) ? text.indexOf('\n---') : -1
  const readme = text.slice(end < 0 ? 0 : end + '\n---'.length).trim()
  return {
    yaml: text.slice(0, end + 1),
    readme: readme.length > KEPT_TEXT ? `${readme.slice(0, KEPT_TEXT)} …` : readme,
  }
}

/** The fields that the hub's document about a model takes from its card. Throws `invalid` and `too_large`. */
export function infoIn(yaml: string): JsonObject {
  const needed = fieldsIn(linesWith(KEYS, yaml))
  const cardData = { ...(ifReadable(yaml) ?? ifReadable(linesWith(FURTHER_KEYS, yaml))), ...needed }
  if (Object.keys(cardData).length === 0) return { tags: [] }
  const { pipeline_tag, library_name, tags, license, language, datasets, base_model } = cardData
  const labelled = Object.entries({ dataset: datasets, base_model, license }).flatMap(([label, values]) =>
    wordsIn(values).map((value) => `${label}:${value}`),
  )
  return { cardData, pipeline_tag, library_name, tags: wordsIn(library_name, pipeline_tag, tags, language, labelled) }
}

/** It ends once it is too long to be parsed. */
function linesWith(keys: RegExp, yaml: string): string {
  let chosen = ''
  for (const { index } of yaml.matchAll(keys)) {
    const [untilNextKey] = yaml.slice(index).split(/\n(?=[^\s#\]-])/, 1)
    chosen += `${untilNextKey}\n`
    if (chosen.length > YAML_IN_PLACE_BYTES) break
  }
  return chosen
}

function fieldsIn(yaml: string): JsonObject {
  if (yaml.length > YAML_IN_PLACE_BYTES) throw pastLimit(WHAT, YAML_IN_PLACE_BYTES, 'bytes')
  const fields = parseYaml(yaml, WHAT)
  return isObject(fields) ? fields : {}
}

/** Unlike `fieldsIn`, this keeps numbers and switches, as the hub does. */
function ifReadable(yaml: string): JsonObject | undefined {
  if (yaml.length > YAML_IN_PLACE_BYTES) return undefined
  try {
    const fields = parseJson(JSON.stringify(composeYaml(yaml, { schema: 'core' }, Error).toJS({ maxAliasCount: 0 })))
    return isObject(fields) ? fields : undefined
  } catch {
    return undefined
  }
}

export function aboutOf({ cardData, pipeline_tag, library_name, tags }: JsonObject): Pick<CommitEntry, 'about'> {
  const { license, license_name, pretty_name } = isObject(cardData) ? cardData : {}
  const tagged = wordsIn(tags).flatMap((tag) => /^license:(.+)/.exec(tag)?.[1] ?? [])
  const licences = wordsIn(license ?? tagged).map((one) => (one === 'other' && wordsIn(license_name)[0]) || one)
  return encodeFacts(
    factsOf({
      description: wordsIn(pretty_name, pipeline_tag, library_name).join(', ') || undefined,
      licence: licences.join(' AND ') || undefined,
      keywords: wordsIn(pipeline_tag, tags).filter((tag) => !tag.includes(':')),
    }),
  )
}

/** Cards write one value as a text, and several as a list. */
function wordsIn(...values: unknown[]): string[] {
  return [...new Set(textsIn(values.flat()))]
}
