// Bills of materials in CycloneDX 1.6. Scanners cannot see the packages that the build has bundled, so the build itself names them.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const LICENCE = /^(licen[cs]e|copying|notice)/i

export function billOf({ name, version, license }, components) {
  // A version that was installed in two folders is listed once.
  const unique = new Map(components.map((component) => [component.purl, { 'bom-ref': component.purl, ...component }]))
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', name, version, licenses: [{ expression: license }] } },
    components: [...unique.values()],
  }
}

/** `locked`: the package's entry in package-lock.json. */
export function npmComponent({ name, version, license }, locked) {
  const sha512 = /^sha512-(.+)/.exec(locked?.integrity ?? '')?.[1]
  return {
    type: 'library',
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    licenses: typeof license === 'string' ? [{ license: { name: license } }] : undefined,
    hashes: sha512 && [{ alg: 'SHA-512', content: Buffer.from(sha512, 'base64').toString('hex') }],
  }
}

/** A program that no package manager has installed. Scanners match it by its CPE name. */
export function programComponent(name, version, vendorAndProduct) {
  const cpe = `cpe:2.3:a:${vendorAndProduct}:${version}:*:*:*:*:*:*:*`
  return { type: 'application', name, version, purl: `pkg:generic/${name}@${version}`, cpe }
}

/** The name of the package in a folder, followed by its licences and notices. */
export function licenceText(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && LICENCE.test(entry.name))
    .map((entry) => readFileSync(join(folder, entry.name), 'utf8'))
  return [`==== ${name} ${version} (${license ?? 'see below'})\n`, ...texts].join('\n')
}
