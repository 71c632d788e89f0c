/** Reads a model card: a README.md that begins with YAML. That may have megabytes of test results, so only a few of its keys are parsed. */
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { encodeFacts, factsOf, textsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { parseYaml } from '../text/yaml.js'
import { YAML_IN_PLACE_BYTES } from '../text/yaml-document.js'
import type { CommitEntry } from './entry.js'

export const CARD = 'README.md'
export const MOST_CARD_BYTES = 4 * 1024 * 1024
/** In characters. Each commit repeats the text. */
const KEPT_TEXT = 32 * 1024
const WHAT = `The metadata of ${CARD}`
const KEYS = /^["']?(?:license|license_name|tags|pipeline_tag|library_name|pretty_name)["']? ?:/gm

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
  let chosen = ''
  for (const { index } of yaml.matchAll(KEYS)) {
    const [untilNextKey] = yaml.slice(index).split(/\n(?=[^\s#\]-])/, 1)
    chosen += `${untilNextKey}\n`
    if (chosen.length > YAML_IN_PLACE_BYTES) throw pastLimit(WHAT, YAML_IN_PLACE_BYTES, 'bytes')
  }
  const cardData = parseYaml(chosen, WHAT)
  if (!isObject(cardData)) return { tags: [] }
  const { pipeline_tag, library_name, tags, license } = cardData
  const licences = wordsIn(license).map((one) => `license:${one}`)
  return { cardData, pipeline_tag, library_name, tags: wordsIn(library_name, pipeline_tag, tags, licences) }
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
