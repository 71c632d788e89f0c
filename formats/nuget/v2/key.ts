/** Texts in the addresses of version 2: in single quotes, which are doubled inside (OData 2.0, "Primitive Data Types"). */
import { RegistryError } from '../../../protocol/runtime/errors.js'

const KEY = /^Packages\(\s*Id\s*=\s*('(?:[^']|'')*')\s*,\s*Version\s*=\s*('(?:[^']|'')*')\s*\)$/i

/** The package in Packages(Id='…',Version='…'). Throws `invalid`. */
export function packageKey(address: string): { id: string; version: string } {
  const [, id, version] = KEY.exec(address) ?? []
  if (id === undefined || version === undefined)
    throw new RegistryError('invalid', "A package has the address Packages(Id='…',Version='…')")
  return { id: unquoted(id), version: unquoted(version) }
}

export function unquoted(literal: string): string {
  return /^'.*'$/s.test(literal) ? literal.slice(1, -1).replaceAll("''", "'") : literal
}
