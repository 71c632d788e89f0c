/** The JSON schema of a configuration file, for editors. */
import { z } from 'zod'
import { isFieldValues } from '../../../protocol/rest/resources/section.js'
import { configurationHead } from '../../../protocol/rest/shapes/configuration.js'
import type { BoundSection } from './bound-section.js'
import { directivesOf } from './directives.js'
import { referenceShape } from './references.js'
import { isSize, synonymsOf } from './spelling.js'

const OPTIONS = { io: 'input', target: 'draft-7' } as const
const size = z.string().meta({ description: 'A size, such as 10GiB' })

export function configurationSchema(sections: readonly BoundSection[]): Record<string, unknown> {
  const shapes = sections.map((section) => {
    const { declared, types, isList } = section
    const fields = new Map([...types].map(([name, type]) => [name, isSize(name) ? type.or(size) : type]))
    for (const [name, words] of Object.entries(declared.otherValues ?? {}))
      fields.set(name, z.enum(words).or(fields.get(name) ?? z.never()))
    for (const [word, name] of synonymsOf(section)) fields.set(word, fields.get(name) ?? z.never())
    for (const [word, { type }] of directivesOf(section, sections)) fields.set(word, type)
    const shape = [...fields].map(([name, type]) => [name, declared.key.includes(name) ? type : type.optional()])
    const entry = z.strictObject(Object.fromEntries(shape))
    return [declared.name, (isList ? z.array(entry) : entry).nullish()]
  })
  const whole = z.strictObject({ ...configurationHead.shape, ...Object.fromEntries(shapes) })
  const schema = Object(withReferences(z.toJSONSchema(whole, OPTIONS)))
  const { anyOf } = z.toJSONSchema(referenceShape, OPTIONS)
  return {
    ...schema,
    title: 'Cairn configuration',
    patternProperties: { '^x-': {} },
    definitions: { ...schema.definitions, Reference: { anyOf } },
  }
}

/** Lets a reference stand wherever a free text may. */
function withReferences(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(withReferences)
  if (!isFieldValues(schema)) return schema
  if ([schema.type].flat().includes('string') && !schema.enum && !schema.const) {
    const { description, pattern, ...rest } = schema
    // Many validators misread the classes of Unicode.
    const text = /\\p\{/i.test(String(pattern)) ? rest : { ...rest, pattern }
    return { description, anyOf: [text, { $ref: '#/definitions/Reference' }] }
  }
  return Object.fromEntries(Object.entries(schema).map(([name, inner]) => [name, withReferences(inner)]))
}
