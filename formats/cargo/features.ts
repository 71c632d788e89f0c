/**
 * The features of a crate. Values in the newer syntax ("dep:name", "name?/feature") go into `features2`: cargo before 1.60 ignores that
 * field, and would fail on such values in `features`.
 */
import { isObject, type JsonObject } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { invalidMetadata, textsOf } from './fields.js'

export interface Features {
  features: Record<string, string[]>
  /** When this is empty, every version of cargo can read the entry. */
  features2: Record<string, string[]>
}

const MAX_FEATURES = 10_000
const NAME = /^[\p{XID_Start}_0-9][\p{XID_Continue}+.-]*$/u
const MAX_NAME = 200

/** Throws `invalid`. */
export function parseFeatures(sent: unknown): Features {
  const found: Features = { features: {}, features2: {} }
  if (sent === undefined || sent === null) return found
  if (!isObject(sent)) throw invalidMetadata('"features" is an object')
  const names = Object.keys(sent)
  if (names.length > MAX_FEATURES) throw invalidMetadata(`A crate has at most ${MAX_FEATURES} features`)
  for (const name of names) add(found, sent, name)
  return found
}

/** Throws `invalid` unless the value is "feature", "dep:crate", "crate/feature" or "crate?/feature". */
export function checkFeatureValue(value: string): void {
  const names = value.startsWith('dep:') ? [value.slice('dep:'.length)] : value.split(/\??\//)
  if (names.length > 2) throw invalidMetadata(`${quoted(value)} is not the name of a feature`)
  for (const name of names) checkFeatureName(name)
}

function add({ features, features2 }: Features, sent: JsonObject, name: string): void {
  checkFeatureName(name)
  const values = textsOf(sent, name)
  for (const value of values) checkFeatureValue(value)
  const isNewer = values.some((value) => value.startsWith('dep:') || value.includes('?/'))
  const into = isNewer ? features2 : features
  into[name] = values
}

function checkFeatureName(name: string): void {
  if (name.length > MAX_NAME || !NAME.test(name)) throw invalidMetadata(`${quoted(name)} is not the name of a feature`)
}
