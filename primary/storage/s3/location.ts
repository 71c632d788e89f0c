/**
 * The URL of a bucket, as people write it: `s3://bucket/prefix`, with `endpoint`, `region`, `style` (`path` or `host`) and `encryption`
 * (`AES256`, `aws:kms` or `aws:kms:KEY`) in the query if needed. It never has credentials: the SDK finds them in the usual places.
 */
import type { ServerSideEncryption } from '@aws-sdk/client-s3'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface BucketLocation {
  /** `s3://bucket/prefix`: identifies the place, whatever way leads to it. */
  name: string
  bucket: string
  /** Empty, or ends with a slash. */
  prefix: string
  /** undefined: Amazon's own. */
  endpoint: URL | undefined
  region: string | undefined
  /** The bucket is in the path of requests, not in the name of the host. */
  hasPathStyle: boolean
  encryption: { algorithm: ServerSideEncryption; key: string | undefined } | undefined
}

const OPTIONS = ['endpoint', 'region', 'style', 'encryption']

/** Throws `invalid`. */
export function bucketLocation(text: string): BucketLocation {
  const [, bucket, path = '', query = ''] =
    /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:\/([^?]*))?(?:\?(.*))?$/.exec(text) ?? []
  if (bucket === undefined) throw wrong('a bucket is written s3://bucket/prefix')
  const prefix = path.replace(/(?<!\/)\/+$/, '')
  if (!/^(?:[\w.=-]+(?:\/[\w.=-]+)*)?$/.test(prefix) || prefix.split('/').some((part) => /^\.\.?$/.test(part)))
    throw wrong('the prefix in the bucket has letters, digits and -_.= between slashes')
  const options = new URLSearchParams(query)
  const unknown = [...options.keys()].find((name) => !OPTIONS.includes(name))
  if (unknown !== undefined) throw wrong(`there is no option ${unknown}, only ${OPTIONS.join(', ')}`)
  const endpoint = endpointIn(options.get('endpoint'))
  const style = options.get('style') ?? (endpoint ? 'path' : 'host')
  if (style !== 'path' && style !== 'host') throw wrong('the style is path or host')
  return {
    name: `s3://${bucket}${prefix && `/${prefix}`}`,
    bucket,
    prefix: prefix && `${prefix}/`,
    endpoint,
    region: options.get('region') ?? undefined,
    hasPathStyle: style === 'path',
    encryption: encryptionIn(options.get('encryption')),
  }
}

function endpointIn(text: string | null): URL | undefined {
  if (text === null) return undefined
  const url = URL.canParse(text) ? new URL(text) : undefined
  const isPlain = url && /^https?:$/.test(url.protocol) && url.pathname === '/' && url.search === ''
  if (!isPlain) throw wrong('the endpoint is a URL such as https://s3.example:9000')
  if (url.username !== '' || url.password !== '') throw wrong('the endpoint has no credentials')
  return url
}

function encryptionIn(text: string | null): BucketLocation['encryption'] {
  if (text === null) return undefined
  const [, algorithm, key] = /^(AES256|aws:kms(?::dsse)?)(?::(.+))?$/.exec(text) ?? []
  if (algorithm === undefined || (algorithm === 'AES256' && key !== undefined))
    throw wrong('the encryption is AES256, aws:kms or aws:kms:KEY')
  return { algorithm: algorithm as ServerSideEncryption, key }
}

function wrong(what: string): RegistryError {
  return new RegistryError('invalid', `The place for the bytes is wrong: ${what}`)
}
