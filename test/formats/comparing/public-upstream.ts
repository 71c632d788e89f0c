/**
 * Comparisons with hundreds of real packages need a public registry, and take minutes. They run only when a variable names one:
 *
 *     CAIRN_PUBLIC_PYPI='https://index.example/simple/ files.example' npm test pypi/real-packages
 *
 * The hosts after the address are those at which the registry keeps its files.
 */
import { MACHINE_AUTHORITIES } from '../../support/authorities.js'
import type { ComparedUpstream } from './comparison.js'

export function publicUpstream(format: string): { skip: string | false; upstream(): ComparedUpstream } {
  const variable = `CAIRN_PUBLIC_${format.toUpperCase()}`
  const [url = '', ...hosts] = (process.env[variable] ?? '').trim().split(/\s+/)
  return {
    skip: url === '' && `${variable} names no public registry`,
    upstream: () => ({ url: url.endsWith('/') ? url : `${url}/`, hosts }),
  }
}

/** The variables by which this machine's clients trust the certificate of a public registry. */
export function certificateVariables(): Record<string, string> {
  const named = Object.entries({ ...process.env, ...MACHINE_AUTHORITIES }).filter(([name]) =>
    /^SSL_CERT_|_CA_(?:CERTS|BUNDLE)$|^PIP_CERT$/.test(name),
  )
  return Object.fromEntries(named.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
}

/** The words of a text in several lines. */
export function words(text: string): string[] {
  return text.trim().split(/\s+/)
}
