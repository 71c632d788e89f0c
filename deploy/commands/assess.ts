/** `cairn assess`: says whether advisories or blocks affect a version, what is inside it, or its pinned dependencies. */
import { type Command, Option } from 'commander'
import type { z } from 'zod'
import { SEVERITIES } from '../../protocol/contract/records/advisory.js'
import { labelOf } from '../../protocol/format/reason.js'
import type { assessmentShape } from '../../protocol/rest/shapes/assessment.js'
import { OUTCOME_EXIT } from '../exit-code.js'
import { type ClientFlags, connect, counted, print, type Terminal, table } from '../terminal.js'
import { clientCommand } from './options.js'

type ShownAssessment = z.output<typeof assessmentShape>

interface AssessFlags extends ClientFlags {
  from?: string
}

export function assessCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const from = new Option('--from <severity>', 'leave out less severe advisories; unrated ones are then gaps')
  return clientCommand(
    'assess',
    'check a version, the packages inside it and its pinned dependencies for advisories and blocks',
  )
    .argument('<repository>')
    .argument('<package>', 'the name of a package or an image')
    .argument('[version]', 'or a tag or digest; default: the newest')
    .addOption(from.choices(SEVERITIES.filter((severity) => severity !== 'unknown')))
    .addHelpText(
      'after',
      '\nThe command ends with 0 if the version is clean, 8 if an advisory or a block was found, and 9 if that is not known.',
    )
    .action(async (key: string, name: string, version: string | undefined, flags: AssessFlags) => {
      // Loaded only here, so that other commands start quickly.
      const { assessmentShape: shape } = await import('../../protocol/rest/shapes/assessment.js')
      const client = await connect(flags, terminal)
      const query = { package: name, version: version || undefined, least: flags.from, wait: true }
      const assessment = shape.decode(await client.call('GET /repositories/{key}/version/assessment', { key, query }))
      print(terminal, flags, assessment, () => assessmentText(assessment))
      ended(OUTCOME_EXIT[assessment.outcome])
    })
}

function assessmentText(assessment: ShownAssessment): string {
  const { blocks, findings, gaps, gap_count } = assessment
  const rows = findings.map((one) => [
    one.id,
    `${one.severity === 'unknown' ? 'not rated' : one.severity}${one.excepted_until === null ? '' : ' (exception)'}`,
    labelOf(one),
    placeOf(one),
    one.fixed_in.join(', '),
  ])
  const notes = [
    sentenceOf(assessment),
    ...gaps.map(({ reason }) => `Gap: ${reason}.`),
    ...(gap_count > gaps.length ? [`And ${counted(gap_count - gaps.length, 'more gap')}.`] : []),
  ]
  const listed = rows.length > 0 ? table(['ADVISORY', 'SEVERITY', 'PACKAGE', 'FOUND IN', 'FIXED IN'], rows) : ''
  const blockRows = blocks.map((one) => [labelOf(one), placeOf(one), one.reason ?? ''])
  const blocked = blocks.length > 0 ? table(['BLOCKED', 'FOUND IN', 'REASON'], blockRows) : ''
  return [blocked, listed, notes.join('\n')].filter(Boolean).join('\n\n')
}

function placeOf({ relation, path, through }: Omit<ShownAssessment['blocks'][number], 'reason'>): string {
  const places = { itself: 'the version itself', pins: 'a pinned dependency', needs: 'a dependency' }
  const place = relation === 'contains' ? (path ?? '') : places[relation]
  return through === null ? place : `${through}: ${place}`
}

function sentenceOf(assessment: ShownAssessment): string {
  const { outcome, examined, block_count, severities } = assessment
  if (outcome === 'clean') return `Clean. ${examined}.`
  const causes = [block_count > 0 && 'blocks', severities.length > 0 && 'advisories'].filter(Boolean).join(' and ')
  return outcome === 'found'
    ? `Found: ${causes} affect ${labelOf(assessment)}.`
    : `Unknown: no advisory was found for ${labelOf(assessment)}, but there are gaps.`
}
