/** The properties of Gradle's and Maven's wrappers, which name the address of a distribution, and perhaps its checksum. */
import type { LockContent } from '../../../protocol/format/lock-file.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export function readWrapperProperties(text: string): LockContent {
  const properties = new Map<string, string>()
  for (const line of text.replace(/\\\r?\n[ \t]*/g, '').split(/[\r\n]+/)) {
    const [, name, value = ''] = /^(\w{1,60})[ \t]{0,20}[=:](.*)$/.exec(line.trim()) ?? []
    if (name !== undefined) properties.set(name, value.trim().replace(/\\(.)/g, '$1'))
  }
  const distribution = properties.get('distributionUrl')
  if (!distribution) throw new RegistryError('invalid', 'The file has no distributionUrl')
  const file = distribution.slice(distribution.lastIndexOf('/') + 1)
  if (!/^https?:\/\//.test(distribution)) return { locked: [], elsewhere: [`${file} (a file of the project)`] }
  // Some of Maven's wrappers download their own code first.
  const downloadsWrapper = properties.has('wrapperUrl') && properties.get('distributionType') !== 'only-script'
  const files = ['distribution', ...(downloadsWrapper ? ['wrapper'] : [])].map((part) => {
    const sum = properties.get(`${part}Sha256Sum`)
    // The address may contain a password.
    const name = properties.get(`${part}Url`)?.replace(/^(https?:\/\/)[^/]*@/, '$1')
    return { name, sums: sum ? [`sha256:${sum.toLowerCase()}`] : [] }
  })
  const [, name = file, version = ''] = /^([a-z-]{1,40})-(\d.{0,60})-(?:bin|all)\.[a-z.]+$/.exec(file) ?? []
  return { locked: [{ package: `wrapper:${name}`, version, files }], elsewhere: [] }
}
