/** Retention rules as sentences and as the fields of a draft. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { html } from '../../admin/html.js'
import { draftFields, draftIn, policyOf } from '../../admin/pages/repositories/retention-draft.js'
import {
  type Policy,
  type Rule,
  type RuleSubject,
  ruleInWords,
  USUAL_RULES,
} from '../../admin/pages/repositories/retention-words.js'
import { ruleShape } from '../../protocol/rest/shapes/retention.js'

const SAVED: Policy = {
  keep_tags: ['v*', 'stable'],
  keep_packages: ['@acme/*'],
  rules: [
    { name: 'untagged', untagged: true, keep_newest: 3 },
    { name: 'old', packages: 'a*', versions: '>=1.0 <2', keep_newest: 0, keep_days: 30, keep_downloaded_days: 90 },
  ],
}

const draftFor = (query: string, subject: RuleSubject = 'tags') =>
  draftIn(new URLSearchParams(query), SAVED, subject) ?? assert.fail(query)

/** What a browser sends for these fields. */
function sent(fields: string): URLSearchParams {
  const plain = (text = '') => text.replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)))
  const form = new URLSearchParams()
  for (const [input, name = '', value] of fields.matchAll(/<input[^>]* name="(\w+)"[^>]* value="([^"]*)"[^>]*>/g))
    if (!input.includes('checkbox') || input.includes(' checked')) form.append(name, plain(value))
  for (const [, name = '', value] of fields.matchAll(/<textarea[^>]* name="(\w+)"[^>]*>\n([^<]*)</g))
    form.append(name, plain(value))
  return form
}

describe('drafts of retention rules', () => {
  it('an untouched form gives the saved rules, whichever rule and fields it shows', () => {
    for (const subject of ['tags', 'none', 'copies'] as const)
      for (const query of ['edit=untagged', 'edit=old', 'exceptions=yes']) {
        const { text } = html`${draftFields(draftFor(query, subject), subject, [])}`
        assert.deepEqual(policyOf(sent(text)), SAVED, `${subject} ${query}`)
      }
  })

  it('adding or removing a rule leaves the others as they are, and names stay unique', () => {
    const added = { name: 'untagged 2', untagged: true, keep_newest: 0, keep_days: 7 }
    assert.deepEqual(policyOf(draftFor('add=untagged')), { ...SAVED, rules: [...SAVED.rules, added] })
    assert.deepEqual(policyOf(draftFor('drop=untagged')), { ...SAVED, rules: SAVED.rules.slice(1) })
    assert.equal(draftIn(new URLSearchParams('drop=unknown'), SAVED, 'tags'), undefined)
  })

  it('REST accepts every usual rule, and only images are offered the rule about untagged versions', () => {
    for (const [subject, usual] of Object.entries(USUAL_RULES)) {
      for (const { rule } of usual) assert.deepEqual(ruleShape.parse(rule), rule)
      assert.equal(
        usual.some(({ rule }) => rule.untagged),
        subject === 'tags',
      )
    }
  })

  it('says what a rule does in a repository of its kind', () => {
    const rows: [Partial<Rule>, RuleSubject, string][] = [
      [{ untagged: true, keep_days: 7 }, 'tags', 'Removes untagged images after 7 days.'],
      [{ versions: 'tag:pr-*', keep_days: 1 }, 'tags', 'Removes images tagged only pr-* after 1 day.'],
      [{ keep_newest: 10 }, 'numbers', 'Removes all versions, but keeps the newest 10 of each package.'],
      [{ keep_newest: 10 }, 'none', 'Removes nothing yet: say after how many days.'],
      [{ packages: 'tmp/*', keep_newest: 5, keep_days: 2 }, 'none', 'Removes files named tmp/* after 2 days.'],
      [{ keep_downloaded_days: 90 }, 'copies', 'Removes all copies once nobody has downloaded them for 90 days.'],
    ]
    for (const [rule, subject, sentence] of rows)
      assert.equal(ruleInWords({ name: 'rule', keep_newest: 0, ...rule }, subject), sentence)
  })
})
