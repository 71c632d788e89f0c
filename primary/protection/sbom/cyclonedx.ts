/** Writes an SBOM as CycloneDX 1.6 in JSON. Components are referred to by their numbers; the subject has 0. */

import { shownLicence } from '../../../protocol/runtime/licences/normal.js'
import { allOf, spdxExpression } from '../../../protocol/runtime/licences/spdx.js'
import { hashesIn, identified, listField, partyIn, plainUrl, timestampOf, unlessEmpty } from './document.js'
import { gapSentences, type Sbom, type SbomComponent } from './sbom.js'

const SCOPES = {
  runtime: 'required',
  peer: 'required',
  optional: 'optional',
  development: 'excluded',
  build: 'excluded',
}

/** `version`: the version of Cairn. */
export function cyclonedxOf(sbom: Sbom, version: string): AsyncIterable<Uint8Array> {
  return identified(new CycloneDxWriter().texts(sbom, version), 'serialNumber')
}

class CycloneDxWriter {
  #count = 0
  /** Maps the number of each component to the numbers of the packages that it contains or needs. */
  readonly #dependencies = new Map<number, number[]>()

  async *texts({ subject, components, remarks }: Sbom, version: string): AsyncIterable<string> {
    const component = [...this.#component(subject)].join('')
    yield '{"bomFormat":"CycloneDX","specVersion":"1.6","version":1'
    yield ',\n"components":['
    let separator = '\n'
    for await (const one of components) {
      yield separator
      yield* this.#component(one, 0)
      separator = ',\n'
    }
    yield ']'
    yield* listField('dependencies', this.#graph())
    const gaps = gapSentences(remarks)
    if (gaps.length > 0) yield* listField('compositions', [{ aggregate: 'incomplete', assemblies: [refOf(0)] }])
    const tools = { components: [{ type: 'application', name: 'cairn', version }] }
    const properties = gaps.map((value) => ({ name: 'cairn:incomplete', value }))
    yield `,\n"metadata":{"timestamp":"${timestampOf(remarks.at)}","tools":${JSON.stringify(tools)},"component":${component}`
    yield gaps.length === 0 ? '}' : `,"properties":${JSON.stringify(properties)}}`
  }

  *#graph(): Iterable<object> {
    for (const [number, needed] of this.#dependencies) yield { ref: refOf(number), dependsOn: needed.map(refOf) }
  }

  /** Yields the JSON of a component in pieces, since an image has many parts. */
  *#component(one: SbomComponent, parent?: number): Iterable<string> {
    const { parts = [] } = one
    const number = this.#count++
    const own = JSON.stringify(this.#fieldsOf(one, number, parent))
    yield parts.length === 0 ? own : `${own.slice(0, -1)},"components":[`
    for (const [i, part] of parts.entries()) {
      if (i > 0) yield ','
      yield* this.#component(part, number)
    }
    if (parts.length > 0) yield ']}'
  }

  #fieldsOf(one: SbomComponent, number: number, parent: number | undefined): object {
    const { kind, name, version, purl, description, requirement, path, places = [] } = one
    if (parent !== undefined && kind !== 'file') {
      if (!this.#dependencies.has(parent)) this.#dependencies.set(parent, [])
      this.#dependencies.get(parent)?.push(number)
    }
    const [supplier, homepage] = [partyIn(one.supplier), plainUrl(one.homepage)]
    const properties = [
      ...(path === undefined || path === name ? [] : [['file', path]]),
      ...places.map((place) => ['location', place]),
      ...(requirement ? [['dependency-kind', requirement.kind]] : []),
      ...(requirement?.range ? [['version-range', requirement.range]] : []),
    ]
    return {
      'bom-ref': refOf(number),
      type: kind === 'collection' ? 'data' : kind,
      name,
      version,
      purl,
      description,
      scope: requirement && SCOPES[requirement.kind],
      supplier: supplier && { name: supplier.name, contact: supplier.email && [{ email: supplier.email }] },
      licenses: unlessEmpty(licencesOf(one.licences ?? [])),
      hashes: unlessEmpty(hashesIn(one.hashes).map(({ algorithm, value }) => ({ alg: algorithm, content: value }))),
      externalReferences: homepage && [{ type: 'website', url: homepage }],
      properties: unlessEmpty(properties.map(([key, value]) => ({ name: `cairn:${key}`, value }))),
    }
  }
}

function refOf(number: number): string {
  return `component-${number}`
}

/** The standard allows one expression, or a list of identifiers and names. */
function licencesOf(texts: readonly string[]): object[] {
  const expressions = texts.map((text) => spdxExpression(shownLicence(text)))
  const isId = (expression: string | undefined) => expression !== undefined && !/[ (]/.test(expression)
  if (expressions.every((one) => one !== undefined) && !expressions.every(isId))
    return [{ expression: allOf(expressions) }]
  return texts.map((name, i) => ({ license: isId(expressions[i]) ? { id: expressions[i] } : { name } }))
}
