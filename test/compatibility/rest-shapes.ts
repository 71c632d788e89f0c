/** Reduces the OpenAPI document to what clients rely on: routes, parameters, and the fields of requests and successful replies. */
import { anyOf, type Shape, type ShapeMembers } from './shape.js'

interface JsonSchema {
  $ref?: string
  type?: string | string[]
  const?: unknown
  enum?: unknown[]
  anyOf?: JsonSchema[]
  oneOf?: JsonSchema[]
  allOf?: JsonSchema[]
  items?: JsonSchema
  properties?: Record<string, JsonSchema>
  required?: string[]
  additionalProperties?: JsonSchema | boolean
}

interface WithContent {
  content?: Record<string, { schema?: JsonSchema }>
}

interface OpenApiOperation {
  parameters?: { name: string; in: string; required?: boolean; schema: JsonSchema }[]
  requestBody?: WithContent & { required?: boolean }
  responses: Record<string, WithContent>
}

export interface OpenApiDocument {
  paths: Record<string, Record<string, OpenApiOperation>>
  components: { schemas: Record<string, JsonSchema> }
}

export interface RestShapes {
  routes: ShapeMembers
  named: ShapeMembers
}

export function restShapes({ paths, components }: OpenApiDocument): RestShapes {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, routeOf(operation)]),
  )
  const named = Object.entries(components.schemas).map(([name, schema]) => [name, shapeOf(schema)])
  return { routes: Object.fromEntries(routes), named: Object.fromEntries(named) }
}

function routeOf({ parameters = [], requestBody, responses }: OpenApiOperation): ShapeMembers {
  const route: ShapeMembers = {}
  const query = parameters.filter((one) => one.in === 'query')
  if (query.length > 0)
    route[query.some(({ required }) => required) ? '(query)' : '(query)?'] = Object.fromEntries(
      query.map(({ name, required, schema }) => [required ? name : `${name}?`, shapeOf(schema)]),
    )
  if (requestBody) route[requestBody.required ? '(body)' : '(body)?'] = contentOf(requestBody)
  for (const [status, reply] of Object.entries(responses)) if (status.startsWith('2')) route[status] = contentOf(reply)
  return route
}

function contentOf({ content }: WithContent): Shape {
  if (!content) return 'nothing'
  return anyOf(
    Object.entries(content).map(([type, { schema = {} }]) => (type === 'application/json' ? shapeOf(schema) : type)),
  )
}

function shapeOf(schema: JsonSchema): Shape {
  const { $ref, type = 'unknown', items, properties, required = [], additionalProperties: others } = schema
  if ($ref !== undefined) return $ref.slice($ref.lastIndexOf('/') + 1)
  const values = 'const' in schema ? [schema.const] : schema.enum
  if (values) return anyOf(values.map((value) => (typeof value === 'string' ? `=${value}` : String(value))))
  const alternatives = schema.anyOf ?? schema.oneOf ?? schema.allOf
  if (alternatives) return anyOf(alternatives.map(shapeOf))
  if (items) return { each: shapeOf(items) }
  if (properties)
    return Object.fromEntries(
      Object.entries(properties).map(([name, one]) => [required.includes(name) ? name : `${name}?`, shapeOf(one)]),
    )
  return typeof others === 'object' ? { 'any key?': shapeOf(others) } : anyOf([type])
}
