/**
 * Comparisons with hundreds of real packages need a public registry, and take minutes. They run only when a variable names one:
 *
 *     CAIRN_PUBLIC_PYPI='https://index.example/simple/ files.example' npm test pypi/real-packages
 *
 * The hosts after the address are those at which the registry keeps its files.
 */
import type { ComparedUpstream } from './comparison.js'

export function publicUpstream(format: string): { skip: string | false; upstream(): ComparedUpstream } {
  const variable = `CAIRN_PUBLIC_${format.toUpperCase()}`
  const [url = '', ...hosts] = (process.env[variable] ?? '').trim().split(/\s+/)
  return {
    skip: url === '' && `${variable} names no public registry`,
    upstream: () => ({ url: url.endsWith('/') ? url : `${url}/`, hosts }),
  }
}
