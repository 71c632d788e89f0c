/** Rewords what REST says about a wrong request, which names fields by their paths in JSON, for the person who filled in a form. */

const OPENING = /^The \w+ is not right\. /
const PROBLEM = /^([\w.-]+): (.*)$/s

/** The stock complaints of schemas, and what a form says in their place. */
const WORDINGS: readonly [RegExp, string][] = [
  [
    /^Too small: expected (?:string|array) to have >=1 .*|^Invalid input: expected \w+, received undefined$/,
    'must be filled in',
  ],
  [/^Too small: expected \w+ to have >=(\d+) (\w+)$/, 'must have at least $1 $2'],
  [/^Too big: expected \w+ to have <=(\d+) (\w+)$/, 'must have at most $1 $2'],
  [/^Too small: expected \w+ to be >=(\S+)$/, 'must be at least $1'],
  [/^Too small: expected \w+ to be >(\S+)$/, 'must be more than $1'],
  [/^Too big: expected \w+ to be <=(\S+)$/, 'must be at most $1'],
  [/^Too big: expected \w+ to be <(\S+)$/, 'must be less than $1'],
  [/^Invalid input: expected int\b.*/, 'must be a whole number'],
  [/^Invalid input: expected number\b.*/, 'must be a number'],
  [/^Invalid option: expected one of (.*)/, 'must be one of $1'],
  [/^Invalid URL$/, 'must be a URL'],
  [/^Invalid email address$/, 'must be an e-mail address'],
  [/^Invalid (?:input|string|key|ISO)\b.*/s, 'is not valid'],
]

/** `labels`: by the names of the form's fields. Other sentences are returned as they are. */
export function problemInWords(problem: string, labels: ReadonlyMap<string, string>): string {
  if (!OPENING.test(problem)) return problem
  const sentences = problem
    .replace(OPENING, '')
    .replace(/\.$/, '')
    .split(/; (?=[\w.-]{1,100}: )/)
    .map((one) => {
      const [, path, said] = PROBLEM.exec(one) ?? []
      return path === undefined || said === undefined ? one : sentenceAbout(labelOf(path, labels), said)
    })
  return `${[...new Set(sentences)].join('. ')}.`
}

function sentenceAbout(label: string, said: string): string {
  const wording = WORDINGS.find(([stock]) => stock.test(said))
  const text = wording ? said.replace(...wording).replaceAll('"|"', '", "') : said
  return /^(?:must|is) /.test(text) ? `${label} ${text}` : `${label}: ${text}`
}

function labelOf(path: string, labels: ReadonlyMap<string, string>): string {
  const names = path.split('.').filter((name) => !/^\d+$/.test(name))
  const last = names.at(-1) ?? path
  const known = labels.get(names.findLast((name) => labels.has(name)) ?? shortNameOf(last, labels) ?? '')
  return `“${known ?? last.replaceAll('_', ' ')}”`
}

/** A form's field often has one word of the name in REST, as `days` has of `minimum_age_days`. undefined: no field has, or several. */
function shortNameOf(name: string, labels: ReadonlyMap<string, string>): string | undefined {
  const [only, ...others] = name.split('_').filter((word) => labels.has(word))
  return others.length === 0 ? only : undefined
}
