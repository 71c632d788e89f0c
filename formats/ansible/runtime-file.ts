/**
 * Finds `requires_ansible` in meta/runtime.yml. That file may hold thousands of redirects and use YAML's aliases, so only this one key is
 * parsed. Ansible reads the installed file itself, so a value that cannot be found is no reason to refuse a collection.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isYamlObject, parseYaml } from '../text/yaml.js'
import { wordOr } from './entry.js'

export const RUNTIME = 'meta/runtime.yml'
export const RUNTIME_BYTES = 1024 * 1024
/** In characters: the most YAML that may be parsed in one piece. */
const SHORT = 12 * 1024
/** The key at the top level, with the indented lines that continue its value. */
const KEY = /^["']?requires_ansible["']? {0,20}:.{0,500}(?:\r?\n .{0,500}){0,8}/m

export function requiredAnsibleIn(file: Buffer): string | null {
  const text = file.toString('utf8')
  const source = KEY.exec(text)?.[0] ?? (text.length <= SHORT ? text : '')
  try {
    const fields = parseYaml(source, RUNTIME)
    return isYamlObject(fields) ? wordOr(fields.requires_ansible) : null
  } catch (error) {
    if (error instanceof RegistryError) return null
    throw error
  }
}
