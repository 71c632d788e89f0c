/**
 * Servers, interpreters and tools that images often have without a package, because they were compiled or copied there. The name of the
 * file tells the program, and a text in it tells the version.
 */
import type { InstalledProgram } from '../../protocol/format/installed.js'
import { ChunkSearch } from '../text/chunk-search.js'

/** Redis joins its version and the name of the machine that built it. Only with a known name can the two be told apart. */
const BUILD_ID = /\0(?=[\d.]{5,10}buildkitsandbox)/

/** The package, the name of its file, and the text that stands before its version. Without that text, the version stays unknown. */
const PROGRAMS: readonly [name: string, file: RegExp, before?: RegExp][] = [
  ['arangodb', /^arangod$/],
  ['bash', /^bash$/, /Bash version /],
  ['bun', /^bun$/, /Bun v/],
  ['busybox', /^busybox$/, /BusyBox v/],
  ['chrome', /^chrome$/],
  ['curl', /^curl$/, /\0curl\//],
  ['dart', /^dart$/],
  ['deno', /^deno$/, /Deno\//],
  ['envoy', /^envoy$/],
  ['erlang', /^beam\.smp$/],
  ['ffmpeg', /^ffmpeg$/],
  ['firefox', /^firefox$/],
  ['fluent-bit', /^fluent-bit$/],
  ['gcc', /^gcc$/],
  ['gzip', /^gzip$/],
  ['haproxy', /^haproxy$/, /HA-?Proxy version /],
  ['httpd', /^httpd$/, /Apache\//],
  ['jq', /^jq$/],
  ['julia', /^julia$/],
  ['krb5', /^libkrb5\.so/, /KRB5_BRAND: krb5-/],
  ['lighttpd', /^lighttpd$/, /lighttpd\//],
  ['mariadb', /^mariadbd$/],
  ['memcached', /^memcached$/, /memcached /],
  ['mongodb', /^mongod$/],
  ['mysql', /^mysqld$/],
  ['nginx', /^nginx$/, /nginx version: \w{1,20}\//],
  ['node', /^(?:node$|libnode\.so)/, /node\.js\/v/],
  ['openldap', /^ldapsearch$/, /OpenLDAP: ldapsearch /],
  ['openssl', /^openssl$/, /\0OpenSSL /],
  ['perl', /^perl$/, /\0v(?=5\.)/],
  ['php', /^(?:php(?:-fpm|-cgi)?|libphp\d?\.so)$/, /X-Powered-By: PHP\//],
  ['postgresql', /^postgres$/, /\(PostgreSQL\) /],
  ['proftpd', /^proftpd$/, /ProFTPD Version /],
  ['pypy', /^libpypy/, /\[PyPy /],
  ['python', /^(?:python[23]\.\d+$|libpython[23]\.\d+\w?\.so)/, /\0(?=(?:2\.7|3\.\d\d?)\.\d\d?\0)/],
  ['redis', /^redis-server$/, BUILD_ID],
  ['ruby', /^(?:ruby$|libruby[\d.-]{0,8}\.so)/, /\0ruby /],
  ['valkey', /^valkey-server$/, BUILD_ID],
  ['xz', /^xz$/, /\(XZ Utils\) /],
  ['zstd', /^zstd$/, /\0v/],
]

/** The lookahead keeps a version that the end of a chunk has cut from being taken for a shorter one. */
const VERSION = /(\d{1,4}(?:\.\d{1,4}){1,3})(?=[^\d.])/
/** A smaller file without a version only starts the library that has the program. */
const LAUNCHER_BYTES = 64 * 1024
/** The folders into which distributions install. */
const SYSTEM_FOLDER = /^(?:usr\/)?(?:s?bin|lib\w{0,4})\//

export const knownPrograms: InstalledProgram = {
  scan: (_, size, path = '') => {
    const file = path.slice(path.lastIndexOf('/') + 1)
    const [name, , before] = PROGRAMS.find(([, pattern]) => pattern.test(file)) ?? []
    if (name === undefined) return undefined
    const pattern = before && new RegExp(before.source + VERSION.source)
    const search = new ChunkSearch((bytes) => pattern?.exec(bytes.toString('latin1'))?.[1])
    return {
      write: (chunk) => search.write(chunk),
      *end() {
        const { found: version = '' } = search
        if (pattern && version === '' && size < LAUNCHER_BYTES) return
        yield { package: name, version, isUnpublished: true, ...(SYSTEM_FOLDER.test(path) && { mayBeOfSystem: true }) }
      },
    }
  },
}
