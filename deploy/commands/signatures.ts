/** `cairn signatures …`: who must have signed the versions of a repository, and what that policy says about them. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Command, Option } from 'commander'
import { type Client, listOf } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf, ReplyOf } from '../routes.js'
import { type ClientFlags, type Columns, connect, print, type Terminal, tableOf } from '../terminal.js'
import { readKeyFile } from './input-file.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'

type PolicyReply = ReplyOf<'GET /repositories/{key}/signature-policy'>
type ShownSigner = NonNullable<PolicyReply['policy']>['signers'][number]
type ListedVerdict = ItemOf<'POST /repositories/{key}/signatures/preview'>

const LOOK_MS = 250
const VERDICTS: Columns<ListedVerdict> = { PACKAGE: 'package', VERSION: 'version', STATE: 'state', WHY: 'sentence' }
const SIGNERS: Columns<ShownSigner & { number: number }> = {
  NUMBER: 'number',
  SIGNER: ({ issuer, key_names: names, subject }) => [subject, issuer ?? names].flat().filter(Boolean).join(', '),
  SOURCE: 'source',
  BUILDER: 'builder',
  PACKAGES: 'packages',
}

interface PolicyFlags extends ClientFlags {
  mode?: string
  needsProvenance?: boolean
  exempt?: string[] | false
  dryRun?: boolean
}

type SignerFlags = PolicyFlags &
  Partial<Record<'issuer' | 'source' | 'builder' | 'key' | 'subject' | 'packages', string>>

export function signaturesCommand(terminal: Terminal): Command {
  return commandGroup('signatures', 'demand signatures or provenance of the versions in a repository', terminal, [
    rest('show <key>', 'GET /repositories/{key}/signature-policy', { summary: 'show the policy', says: policyText }),
    trust(terminal),
    changing('distrust', 'stop trusting a signer')
      .argument('<number>', 'as `cairn signatures show` lists it', wholeNumber(1, 1000))
      .action((key: string, number: number, flags: PolicyFlags) =>
        change(terminal, key, flags, (signers) => {
          if (number > signers.length) throw usageError(`${key} has no signer ${number}`)
          if (signers.length === 1)
            throw usageError(`That is the last signer; \`cairn signatures off ${key}\` removes the policy`)
          return signers.toSpliced(number - 1, 1)
        }),
      ),
    changing('set', 'change the mode or the exceptions').action((key: string, flags: PolicyFlags) =>
      change(terminal, key, flags, (signers) => {
        if (signers.length === 0) throw usageError(`${key} has no policy; begin with \`cairn signatures trust\``)
        return signers
      }),
    ),
    rest('off <key>', 'DELETE /repositories/{key}/signature-policy', {
      summary: 'remove the policy, and approve the versions that only it has quarantined',
      says: (_, { key }) => `${key} needs no signatures`,
    }),
    rest('list <key>', 'GET /repositories/{key}/signatures', {
      summary: 'list the verdicts about the stored versions',
      fields: { limit: 1000 },
      options: { '--state <state>': { about: 'only these', choices: ['verified', 'missing', 'failed'] } },
      columns: VERDICTS,
    }),
    verify(terminal),
  ])
}

function changing(name: string, summary: string): Command {
  const mode = new Option('--mode <mode>', 'report lets every version in; default for a new policy: enforce')
  return clientCommand(name, summary)
    .argument('<key>', 'repository')
    .addOption(mode.choices(['enforce', 'report']))
    .option('--needs-provenance', 'only an attestation of the build counts')
    .option('--no-needs-provenance', 'a plain signature counts, too')
    .option('--exempt <glob>', 'packages that need no signature; repeatable, replaces the list', repeatable)
    .option('--no-exempt', 'remove all exceptions')
    .option('--dry-run', 'change nothing; list what the policy would say about the stored versions')
}

function trust(terminal: Terminal): Command {
  return changing('trust', 'add a signer; one good signature is enough for a version')
    .option('--issuer <url>', 'for keyless signatures: the identity provider')
    .option('--source <pattern>', 'the source repository; a * stands for one part of it, and at the end for any rest')
    .option('--builder <pattern>', 'the workflow or e-mail address; with --key, the builder in the SLSA provenance')
    .option(
      '--key <file>',
      "instead of --issuer: cosign's public key, OpenPGP keys, or certificates of authorities for notation",
    )
    .option(
      '--subject <name>',
      'with authorities: parts of the name of the signer, such as "C=US, ST=WA, O=Acme", or "*"',
    )
    .option('--packages <glob>', 'the packages that it may sign; default: all')
    .action(async (key: string, flags: SignerFlags) => {
      const { issuer, source, builder, subject, packages } = flags
      const keys = flags.key === undefined ? undefined : await readKeyFile(flags.key, terminal)
      const signer = { issuer, source, builder, subject, packages, key: keys }
      const textOf = (one: Pick<ShownSigner, keyof typeof signer>) =>
        JSON.stringify([one.issuer, one.source, one.builder, one.subject, one.packages, one.key])
      await change(terminal, key, flags, (signers) => [
        ...signers.filter((one) => textOf(one) !== textOf(signer)),
        signer,
      ])
    })
}

async function change(
  terminal: Terminal,
  key: string,
  flags: PolicyFlags,
  signersAfter: (before: readonly ShownSigner[]) => readonly ShownSigner[],
): Promise<void> {
  const client = await connect(flags, terminal)
  const { policy: before } = await client.call('GET /repositories/{key}/signature-policy', { key })
  const policy = {
    mode: flags.mode ?? before?.mode,
    needs_provenance: flags.needsProvenance ?? before?.needs_provenance,
    exempt: flags.exempt === false ? [] : (flags.exempt ?? before?.exempt),
    signers: signersAfter(listOf(before?.signers)),
  }
  if (flags.dryRun) {
    const verdicts = await preview(client, key, policy)
    return print(terminal, flags, verdicts, () => tableOf(VERDICTS, verdicts))
  }
  const reply = await client.call('PUT /repositories/{key}/signature-policy', { key, body: policy })
  print(terminal, flags, reply, () => policyText(reply))
}

async function preview(client: Client, key: string, policy: object): Promise<ListedVerdict[]> {
  const all: ListedVerdict[] = []
  for (let after: string | null | undefined; after !== null;) {
    const body: { policy: object; after: unknown } = { policy, after }
    const page = await client.call('POST /repositories/{key}/signatures/preview', { key, body })
    all.push(...page.items)
    after = page.next
  }
  return all
}

/** The administrators of a repository may not read jobs, so it waits by the list of verdicts. */
function verify(terminal: Terminal): Command {
  return clientCommand('verify', 'verify all stored versions again, and approve the quarantined ones that pass')
    .argument('<key>', 'repository')
    .action(async (key: string, flags: ClientFlags) => {
      const client = await connect(flags, terminal)
      await client.call('POST /repositories/{key}/signatures/verify', { key })
      const look = () => client.call('GET /repositories/{key}/signatures', { key, query: { limit: 1 } })
      while ((await look()).is_verifying) await delay(LOOK_MS)
      const { counts } = await look()
      print(
        terminal,
        flags,
        counts,
        () => `${counts.verified} verified, ${counts.missing} without a signature, ${counts.failed} failed`,
      )
    })
}

function policyText({ policy, why_not: whyNot, has_trust_root: hasRoot, warnings }: PolicyReply): string {
  if (!policy) return whyNot ?? 'No signature is needed'
  const { mode, needs_provenance: needsProvenance, signers, exempt } = policy
  const wanted = needsProvenance ? 'provenance' : 'a signature'
  const numbered = listOf(signers).map((one, i) => ({ ...one, number: i + 1 }))
  return [
    mode === 'enforce'
      ? `New versions need ${wanted} from one of these:`
      : `It is only reported whether versions have ${wanted} from one of these:`,
    tableOf(SIGNERS, numbered),
    listOf(exempt).length > 0 && `Except: ${listOf(exempt).join(', ')}`,
    mode !== 'enforce' && '`cairn signatures list` shows what it would have refused, as missing or failed',
    ...listOf(warnings),
    !hasRoot &&
      numbered.some(({ issuer }) => issuer) &&
      'No keyless signature can be verified until a trust root is pinned; see `cairn trust-root set --help`',
  ]
    .filter(Boolean)
    .join('\n')
}
