/** What pip and uv tell about their Python in the User-Agent, and which wheels and requirements probably apply to it. */
import { admits } from '../../protocol/registry/rules/requirement.js'
import { fieldsIn, textOr } from '../text/facts.js'
import { isObject } from '../text/json.js'
import { compareTexts } from './version.js'

const SYSTEMS = new Map([
  ['Linux', { platform: 'linux', os: 'posix', wheels: /manylinux/ }],
  ['Darwin', { platform: 'darwin', os: 'posix', wheels: /macosx/ }],
  ['Windows', { platform: 'win32', os: 'nt', wheels: /win/ }],
])
const COMPARISON = /^\s*(\w+)\s*(==|!=|<=?|>=?)\s*["']([^"']*)["']\s*$/

export class PythonInstaller {
  /** The values of environment markers (PEP 508), as far as they are known. */
  readonly #markers: ReadonlyMap<string, string | undefined>
  readonly #wheels: RegExp | undefined

  constructor(userAgent: string) {
    const { python, cpu, system, implementation, distro } = fieldsIn(userAgent.slice(userAgent.indexOf('{')))
    const field = (within: unknown, name: string) => (isObject(within) ? within[name] : undefined)
    const [version, systemName] = [textOr(python), textOr(field(system, 'name'))]
    const known = SYSTEMS.get(systemName ?? '')
    const hasMusl = systemName === 'Linux' && field(field(distro, 'libc'), 'lib') !== 'glibc'
    this.#wheels = hasMusl ? /musllinux/ : known?.wheels
    this.#markers = new Map([
      ['python_full_version', version],
      ['python_version', version?.split('.', 2).join('.')],
      ['platform_system', systemName],
      ['sys_platform', known?.platform],
      ['os_name', known?.os],
      ['platform_machine', textOr(cpu)],
      ['platform_python_implementation', textOr(field(implementation, 'name'))],
      ['implementation_name', textOr(field(implementation, 'name'))?.toLowerCase()],
    ])
  }

  meets(requiresPython = ''): boolean {
    const version = this.#markers.get('python_full_version')
    return version === undefined || admits(requiresPython, version, { compare: compareTexts }) !== false
  }

  /** No extra applies. Parentheses are ignored, and a comparison that is not understood counts as false. */
  applies(marker: string): boolean {
    if (/\bextra\b/.test(marker)) return false
    const alternatives = marker.replace(/[()]/g, ' ').split(/\sor\s/)
    return marker.trim() === '' || alternatives.some((one) => one.split(/\sand\s/).every((term) => this.#holds(term)))
  }

  /** How much the installer prefers a wheel; 0: it cannot use it. */
  preference(wheel: string): number {
    const [python = '', abi, platform = ''] = wheel.slice(0, -'.whl'.length).split('-').slice(-3)
    if (platform === 'any') return Number(python.split('.').includes('py3'))
    const minor = Number(this.#markers.get('python_version')?.split('.')[1])
    const cpu = this.#markers.get('platform_machine')?.toLowerCase()
    const isForCpu = (cpu !== undefined && platform.includes(cpu)) || platform.includes('universal2')
    if (!isForCpu || !this.#wheels?.test(platform)) return 0
    if (abi === `cp3${minor}`) return 4
    if (abi === 'abi3') return Number(python.slice('cp3'.length)) <= minor ? 3 : 0
    return python.split('.').includes('py3') ? 2 : 0
  }

  #holds(term: string): boolean {
    const [, name = '', sign, operand] = COMPARISON.exec(term) ?? []
    const value = this.#markers.get(name)
    if (value === undefined) return false
    if (name.endsWith('_version')) return admits(`${sign}${operand}`, value, { compare: compareTexts }) === true
    return (sign === '==' && value === operand) || (sign === '!=' && value !== operand)
  }
}
