/**
 * Finds texts on which a regular expression takes more than linear time, without running it. The expression becomes an automaton with one
 * state for each character that it names, and one more that stands for the engine trying again one character later. The time is polynomial
 * if one word leads from a state back to itself, on to a second state, and from there back to the second; it is exponential if one word
 * leads back to a state in two ways (Weber and Seidl, "On the degree of ambiguity of finite automata", 1991).
 *
 * The answer errs towards "slow": lookarounds of more than one character are taken to pass, and back references to match nothing.
 */
import { type AST, RegExpParser } from '@eslint-community/regexpp'

/** The expression is slow on `prefix`, many times `pump`, and an ending that does not match. */
export interface SlowText {
  prefix: string
  pump: string
}

/** A set of characters has one bit for each of these, and one for the edge of the text. */
const ALPHABET = [...Array.from({ length: 128 }, (_, code) => String.fromCharCode(code)), ...'é中\u00a0\u2028']
const EDGE = 1n << BigInt(ALPHABET.length)
const ANY = EDGE - 1n
/** A repetition that may be longer counts as endless. */
const LONGEST_BOUNDED = 1024

/** Conditions on the characters before and after a position. `isSure`: there are no other conditions. */
interface Gap {
  before: bigint
  after: bigint
  isSure: boolean
}
interface AutomatonState {
  id: number
  characters: bigint
  steps: Link[]
}
/** `to`: undefined for the end of the expression. */
interface Link extends Gap {
  to: AutomatonState | undefined
}

const OPEN: Gap = { before: ANY | EDGE, after: ANY | EDGE, isSure: true }
const sets = new Map<string, bigint>()

function setOf(source: string, flags: string): bigint {
  const key = `${flags} ${source}`
  let set = sets.get(key)
  if (set !== undefined) return set
  const pattern = new RegExp(source, flags.replace(/[gy]/g, ''))
  set = ALPHABET.reduce((all, character, at) => (pattern.test(character) ? all | (1n << BigInt(at)) : all), 0n)
  sets.set(key, set)
  return set
}

function through(gaps: Partial<Gap>[], links: Link[]): Link[] {
  return gaps
    .map((gap) => ({ ...OPEN, ...gap }))
    .flatMap(({ before, after, isSure }) =>
      links.map((link) => ({
        to: link.to,
        before: link.before & before,
        after: link.after & after,
        isSure: link.isSure && isSure,
      })),
    )
    .filter(({ before, after }) => before !== 0n && after !== 0n)
}

/** Returns the states. The first is the beginning of the text, and the second tries again one character later. */
function automatonOf(source: string, flags: string): AutomatonState[] {
  const states: AutomatonState[] = []
  const add = (characters: bigint, steps: Link[]): Link => {
    const to = { id: states.length, characters, steps }
    states.push(to)
    return { ...OPEN, after: characters, to }
  }
  const word = setOf('\\w', '')
  const other = (ANY | EDGE) ^ word
  const lineEnd = flags.includes('m') ? (ANY ^ setOf('.', '')) | EDGE : EDGE

  /** Returns the ways into `node`, which is followed by `next`. */
  const enter = (node: AST.Element | AST.Pattern, next: Link[]): Link[] => {
    if (node.type === 'Pattern' || node.type === 'Group' || node.type === 'CapturingGroup') return either(node, next)
    if (node.type === 'Backreference') return through([{ isSure: false }], next)
    if (node.type === 'Assertion') return assert(node, next)
    if (node.type !== 'Quantifier') return [add(setOf(node.raw, flags), next)]
    const { min, max, element } = node
    let links = next
    if (max > LONGEST_BOUNDED) {
      // The body ends in a placeholder, which is then replaced with the ways back into it and out of it.
      const again = add(ANY | EDGE, [])
      const from = states.length
      const body = enter(element, [again])
      const filled = body.filter(({ to }) => to !== again.to)
      for (const state of states.slice(from))
        state.steps = state.steps.flatMap((link) =>
          link.to === again.to ? through([link], [...filled, ...next]) : [link],
        )
      links = min === 0 || filled.length < body.length ? [...filled, ...next] : filled
    }
    // Three rounds of a bounded repetition show all that more of them would.
    else for (let round = 0; round < Math.min(max - min, 3); round++) links = [...enter(element, links), ...next]
    for (let round = max > LONGEST_BOUNDED ? 1 : 0; round < Math.min(min, 3); round++) links = enter(element, links)
    return links
  }
  const either = ({ alternatives }: { alternatives: AST.Alternative[] }, next: Link[]): Link[] =>
    alternatives.flatMap(({ elements }) => elements.reduceRight((links, element) => enter(element, links), next))
  const assert = (node: AST.Assertion, next: Link[]): Link[] => {
    if (node.kind === 'word') {
      const [afterWord, afterOther] = node.negate ? [word, other] : [other, word]
      const gaps = [
        { before: word, after: afterWord },
        { before: other, after: afterOther },
      ]
      return through(gaps, next)
    }
    const side = node.kind === 'start' || node.kind === 'lookbehind' ? 'before' : 'after'
    if (!('alternatives' in node)) return through([{ [side]: lineEnd }], next)
    const isShort = node.alternatives.every(
      ({ elements }) => elements.length === 1 && elements[0]?.type.startsWith('Character'),
    )
    // What a longer lookaround reads takes time as well, so it becomes a branch that leads nowhere.
    if (!isShort) return [...either(node, []), ...through([{ isSure: false }], next)]
    const set = setOf(node.alternatives.map(({ raw }) => raw).join('|'), flags)
    return through([{ [side]: node.negate ? (ANY | EDGE) ^ set : set }], next)
  }

  const first: Link[] = []
  add(EDGE, first)
  const later = add(ANY, first)
  const modes = { unicode: flags.includes('u'), unicodeSets: flags.includes('v') }
  first.push(...enter(new RegExpParser().parsePattern(source, 0, source.length, modes), [{ ...OPEN, to: undefined }]))
  if (!flags.includes('y')) first.push(later)
  return states
}

/** Several ways through the automaton that have read the same text. */
interface Walk {
  states: AutomatonState[]
  /** The characters that may stand before the text, and those that it may end in. */
  lead: bigint
  last: bigint
  text: string
  /** Whether the first two ways have taken different steps. */
  hasParted: boolean
}

/** Returns every walk that can follow from `start`, the shortest first. `mayEnter`: may this one of the ways enter the state? */
function* walks(start: AutomatonState[], mayEnter: (state: AutomatonState, way: number) => boolean): Generator<Walk> {
  const last = start.reduce((all, { characters }) => all & characters, ANY | EDGE)
  const queue: Walk[] = [{ states: start, lead: last, last, text: '', hasParted: false }]
  const seen = new Set<string>()
  for (const walk of queue) {
    const extend = (taken: Link[], states: AutomatonState[], before: bigint, after: bigint): void => {
      const from = walk.states[taken.length]
      if (from) {
        for (const link of from.steps)
          if (link.to && link.before & before && link.after & after && mayEnter(link.to, taken.length))
            extend([...taken, link], [...states, link.to], link.before & before, link.after & after)
        return
      }
      const hasParted = walk.hasParted || taken[0] !== taken[1]
      const lead = walk.text === '' ? before : walk.lead
      const key = `${states.map(({ id }) => id)} ${lead.toString(32)} ${after.toString(32)} ${hasParted}`
      if (seen.size === seen.add(key).size) return
      // The character before this step is known better now.
      const text = `${walk.text && walk.text.slice(0, -1) + exampleOf(before)}${exampleOf(after)}`
      queue.push({ states, lead, last: after, text, hasParted })
    }
    if (walk.text !== '') yield walk
    extend([], [], walk.last, ANY)
  }
}

function exampleOf(set: bigint): string {
  const has = (character: string) => set & (1n << BigInt(ALPHABET.indexOf(character)))
  return [...'a0 '].find(has) ?? ALPHABET.find(has) ?? ''
}

/** Whether the match succeeds once this state is reached, whatever follows, so that nothing is tried again. */
function succeeds(state: AutomatonState): boolean {
  const covered = state.steps
    .filter(({ isSure, before }) => isSure && (before & state.characters) === state.characters)
    .reduce((all, { to, after }) => (to === undefined || to === state ? all | after : all), 0n)
  return covered === (ANY | EDGE)
}

/** Returns undefined if the expression takes linear time on every text. */
export function slowText(source: string, flags: string): SlowText | undefined {
  if (!/[*+{]/.test(source)) return undefined
  const states = automatonOf(source, flags)
  const open = new Set(states.filter((state) => !succeeds(state)))
  const prefixes = new Map<AutomatonState | undefined, string>()
  for (const walk of walks(states.slice(0, 1), () => true))
    if (!prefixes.has(walk.states[0])) prefixes.set(walk.states[0], walk.text)
  const reached = new Map<AutomatonState, Set<AutomatonState>>()
  for (const state of open) {
    const found = new Set<AutomatonState>()
    const follow = ({ steps }: AutomatonState) => {
      for (const { to } of steps) if (to && open.has(to) && found.size < found.add(to).size) follow(to)
    }
    follow(state)
    reached.set(state, found)
  }
  const leadsTo = (from: AutomatonState, to: AutomatonState) => reached.get(from)?.has(to) === true
  const loops = [...open].filter((state) => prefixes.has(state) && leadsTo(state, state))
  for (const first of loops)
    for (const second of loops) {
      if (!leadsTo(first, second) || (first !== second && leadsTo(second, first))) continue
      const start = first === second ? [first, first] : [first, first, second]
      const goal = first === second ? start : [first, second, second]
      for (const walk of walks(start, (state, way) => leadsTo(state, goal[way] ?? first)))
        if (walk.hasParted && walk.lead & walk.last && walk.states.every((state, way) => state === goal[way]))
          return { prefix: prefixes.get(first) ?? '', pump: walk.text.slice(0, -1) + exampleOf(walk.lead & walk.last) }
    }
  return undefined
}
