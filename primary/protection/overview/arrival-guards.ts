/** The rows of the overview for the guards that decide when a version arrives: quarantine, signatures and plugins. */
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import type { OpenPlugins } from '../../integrations/plugins/open.js'
import { type GuardedRepositories, type GuardGap, gapAbout, keysOf, repositoryPage, rowOfRules } from './guard-row.js'
import { type SignatureGapParts, signatureGaps } from './signature-gaps.js'

export interface ArrivalGuardParts extends SignatureGapParts {
  plugins: OpenPlugins
}

const PLUGINS_PAGE = '/admin/plugins'

export function arrivalGuards(parts: ArrivalGuardParts, guarded: GuardedRepositories): GuardRow[] {
  const ofKind = (kind: RuleInForce['kind']) => guarded.rules.filter((rule) => rule.kind === kind)
  /** These guards are set for each repository, so the row leads to the first one that has them, or else to the manual. */
  const pageOf = (kind: 'quarantine' | 'signatures') => {
    const [key] = keysOf(ofKind(kind))
    return key === undefined ? `/docs/protection/${kind}` : repositoryPage(key, kind)
  }
  return [
    rowOfRules({
      guard: 'quarantine',
      title: 'Quarantine',
      page: pageOf('quarantine'),
      rules: ofKind('quarantine'),
      whenOff: 'No repository lets every new version wait for a review.',
    }),
    rowOfRules({
      guard: 'signatures',
      title: 'Signatures',
      page: pageOf('signatures'),
      rules: ofKind('signatures'),
      whenOff: 'No repository demands a signature.',
      gaps: signatureGaps(parts, guarded.repositories),
    }),
    rowOfRules({
      guard: 'plugins',
      title: 'Plugins',
      page: PLUGINS_PAGE,
      rules: ofKind('plugin'),
      whenOff: 'No plugin judges new versions.',
      gaps: pluginGaps(parts, ofKind('plugin')),
    }),
  ]
}

function pluginGaps({ plugins }: ArrivalGuardParts, rules: readonly RuleInForce[]): GuardGap[] {
  const judging = plugins.installed.list().filter(({ name }) => rules.some((rule) => rule.name === name))
  const failing = judging.filter(({ name }) => plugins.runtime.failureOf(name) !== undefined)
  const lenient = judging.filter(({ whenBroken }) => whenBroken === 'pass')
  const names = (some: typeof judging) => some.map(({ name }) => name)
  return [
    ...gapAbout(names(failing), PLUGINS_PAGE, (some) => `The last run of ${some} failed.`),
    ...gapAbout(names(lenient), PLUGINS_PAGE, (some) => `Versions pass unexamined while ${some} is broken.`),
  ]
}
