/**
 * Writes an SBOM as SPDX 2.3 in JSON. Elements are referred to by their numbers; the subject has 0. Files are written as packages, because
 * an element of the type file needs a SHA-1, which most formats do not compute.
 */

import { shownLicence } from '../../../protocol/runtime/licences/normal.js'
import { allOf, spdxExpression } from '../../../protocol/runtime/licences/spdx.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { hashesIn, identified, listField, partyIn, plainUrl, timestampOf, unlessEmpty } from './document.js'
import { gapSentences, type Sbom, type SbomComponent } from './sbom.js'

const PURPOSES = {
  library: 'LIBRARY',
  container: 'CONTAINER',
  'operating-system': 'OPERATING_SYSTEM',
  file: 'FILE',
  collection: 'OTHER',
}
/** The SPDX relationship between the subject and each kind of dependency. */
const ROLES = {
  runtime: 'DEPENDENCY_OF',
  peer: 'PROVIDED_DEPENDENCY_OF',
  optional: 'OPTIONAL_DEPENDENCY_OF',
  development: 'DEV_DEPENDENCY_OF',
  build: 'BUILD_DEPENDENCY_OF',
}

/** `version`: the version of Cairn. */
export function spdxOf(sbom: Sbom, version: string): AsyncIterable<Uint8Array> {
  return identified(new SpdxWriter().texts(sbom, version), 'documentNamespace')
}

class SpdxWriter {
  /** For each element, the number of the element that contains or needs it. */
  readonly #parents: number[] = []
  /** The keys are the numbers of the elements that are needed. */
  readonly #roles = new Map<number, string>()
  /** Licences that are no SPDX expression, by the identifiers that they have in this document. */
  readonly #named = new Map<string, string>()

  async *texts(sbom: Sbom, version: string): AsyncIterable<string> {
    const { subject, remarks } = sbom
    const name = subject.version === undefined ? subject.name : `${subject.name}@${subject.version}`
    yield `{"spdxVersion":"SPDX-2.3","dataLicense":"CC0-1.0","SPDXID":"SPDXRef-DOCUMENT","name":${JSON.stringify(name)}`
    yield* listField('packages', this.#packages(sbom))
    yield* listField('relationships', this.#relationships())
    const named = [...this.#named].map(([licenseId, text]) => ({ licenseId, name: text, extractedText: text }))
    if (named.length > 0) yield* listField('hasExtractedLicensingInfos', named)
    const gaps = gapSentences(remarks)
    const creation = {
      created: timestampOf(remarks.at),
      creators: [`Tool: cairn-${version}`],
      comment: gaps.length === 0 ? undefined : ['This SBOM is incomplete.', ...gaps].join('\n'),
    }
    yield `,\n"creationInfo":${JSON.stringify(creation)}`
  }

  async *#packages({ subject, components }: Sbom): AsyncIterable<object> {
    yield* this.#withParts(subject, 0)
    for await (const one of components) yield* this.#withParts(one, 0)
  }

  *#withParts(one: SbomComponent, parent: number): Iterable<object> {
    const number = this.#parents.push(parent) - 1
    if (one.requirement) this.#roles.set(number, ROLES[one.requirement.kind])
    yield this.#package(one, number)
    for (const part of one.parts ?? []) yield* this.#withParts(part, number)
  }

  #package(one: SbomComponent, number: number): object {
    const { purl, places, requirement, licences = [] } = one
    const party = partyIn(one.supplier)
    const checksums = hashesIn(one.hashes).map(({ algorithm, value }) => ({
      algorithm: algorithm.replace('-', ''),
      checksumValue: value,
    }))
    return {
      SPDXID: idOf(number),
      name: one.name,
      versionInfo: one.version,
      primaryPackagePurpose: PURPOSES[one.kind],
      packageFileName: one.path,
      description: one.description,
      supplier: party ? `Organization: ${party.name}${party.email ? ` (${party.email})` : ''}` : 'NOASSERTION',
      homepage: plainUrl(one.homepage),
      downloadLocation: 'NOASSERTION',
      filesAnalyzed: false,
      checksums: unlessEmpty(checksums),
      licenseConcluded: 'NOASSERTION',
      licenseDeclared:
        allOf(licences.map((text) => spdxExpression(shownLicence(text)) ?? this.#referenceTo(text))) || 'NOASSERTION',
      copyrightText: 'NOASSERTION',
      sourceInfo: places && `Found in ${places.join(', ')}`,
      comment: requirement?.range ? `Version range: ${requirement.range}` : undefined,
      externalRefs: purl && [{ referenceCategory: 'PACKAGE-MANAGER', referenceType: 'purl', referenceLocator: purl }],
    }
  }

  #referenceTo(licence: string): string {
    const words = licence.slice(0, 40).match(/[A-Za-z\d.]+/g) ?? []
    const id = ['LicenseRef', ...words, sha256(licence).slice(0, 8)].join('-')
    this.#named.set(id, licence)
    return id
  }

  *#relationships(): Iterable<object> {
    for (const [number, parent] of this.#parents.entries()) {
      const role = this.#roles.get(number)
      if (number === 0) yield relationship('SPDXRef-DOCUMENT', 'DESCRIBES', idOf(0))
      else if (role) yield relationship(idOf(number), role, idOf(parent))
      else yield relationship(idOf(parent), 'CONTAINS', idOf(number))
    }
  }
}

function idOf(number: number): string {
  return `SPDXRef-Package-${number}`
}

function relationship(spdxElementId: string, relationshipType: string, relatedSpdxElement: string): object {
  return { spdxElementId, relationshipType, relatedSpdxElement }
}
