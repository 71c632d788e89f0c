/**
 * Reads the specification in a gem: YAML with tags for a few Ruby classes. Objects become plain records and every scalar stays a text, so
 * that the version 1.10 keeps its zero. Tags that RubyGems does not write are refused, as RubyGems itself does.
 */
import type { CollectionTag, ScalarTag } from 'yaml'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { composeYaml } from '../text/yaml-document.js'

const OBJECTS = ['Specification', 'Version', 'Requirement', 'Dependency', 'Platform', 'Version::Requirement']
const TAGS: (CollectionTag | ScalarTag)[] = [
  ...OBJECTS.map((name): CollectionTag => ({ tag: `!ruby/object:Gem::${name}`, collection: 'map' })),
  { tag: '!binary', resolve: fromBase64 },
  { tag: 'tag:yaml.org,2002:binary', resolve: fromBase64 },
]
/** In characters, without the list of files. */
const MAX_TEXT = 512 * 1024
/** How often an anchor may be used, counting anchors inside anchors. */
const MAX_ALIASES = 10_000

/** Throws `invalid`. */
export function parseSpecYaml(bytes: Uint8Array): unknown {
  const text = withoutFiles(decode(bytes))
  if (text.length > MAX_TEXT) throw broken(`is too large: it has more than ${MAX_TEXT} characters`)
  try {
    return composeYaml(text, { schema: 'failsafe', customTags: TAGS }, broken).toJS({
      maxAliasCount: MAX_ALIASES,
    })
  } catch (error) {
    if (error instanceof RegistryError) throw error
    throw broken('cannot be read', error)
  }
}

/**
 * Leaves out the lists of files, which may have tens of thousands of lines and are not needed. They begin at the left margin, where the
 * text of another value cannot be: the parser refuses quoted text that is not indented.
 */
function withoutFiles(text: string): string {
  return text.replace(/^(?:files|test_files):[^\S\n]*\n(?:(?:- | {2}).*\n)+/gm, '')
}

function decode(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes)
  } catch (cause) {
    throw broken('is not UTF-8', cause)
  }
}

function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString()
}

function broken(how: string, cause?: unknown): RegistryError {
  return new RegistryError('invalid', `The specification in the gem ${how}`, { code: 'invalid_gem', cause })
}

const UTF8 = new TextDecoder('utf-8', { fatal: true })
