/** The JSON schema of a configuration file, for editors. */
import { z } from 'zod'
import { isFieldValues } from '../../../protocol/rest/resources/section.js'
import { configurationHead } from '../../../protocol/rest/shapes/configuration.js'
import type { BoundSection } from './bound-section.js'
import { referenceShape } from './references.js'

const OPTIONS = { io: 'input', target: 'draft-7' } as const
const unknown = z.literal('accept').optional().meta({ description: 'The entry may name what does not exist yet' })

export function configurationSchema(sections: readonly BoundSection[]): Record<string, unknown> {
  const shapes = sections.map(({ declared, types, isList }) => {
    const fields = [...types].map(([name, type]) => [name, declared.key.includes(name) ? type : type.optional()])
    const entry = z.strictObject({ ...Object.fromEntries(fields), ...(declared.mentions && { unknown }) })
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
