/** Which names a search offers for what somebody typed. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { charactersOf, likenessTo, mayResemble } from '../../primary/protection/who-uses/likeness.js'

const LOG4J = 'org.apache.logging.log4j:log4j-core'

it('names resemble a text by their last part, their words, any longer part, or after a typo', () => {
  for (const [typed, name, likeness] of [
    ['Log4J_Core', LOG4J, 'name'],
    ['button', '@acme/button', 'name'],
    ['log4j', LOG4J, 'word'],
    ['ms', 'pretty-ms', 'word'],
    ['log4j', 'liblog4j2-java', 'part'],
    ['apache', LOG4J, 'part'],
    ['lgo4j', LOG4J, 'typo'],
    ['logg4j', LOG4J, 'typo'],
    ['lodaxh', 'lodash', 'typo'],
    ['tzpescripx', 'typescript', 'typo'],
    ['lodsh', 'lodash', 'typo'],
    ['leftpad', 'left-pad', 'typo'],
    ['log4-croe', LOG4J, undefined],
    ['logg4j-croe', LOG4J, 'typo'],
    ['ms', 'forms', undefined],
    ['vue', 'rue', undefined],
    ['slf4j', LOG4J, undefined],
    ['--', 'a--b', undefined],
  ] as const) {
    assert.equal(likenessTo(typed)(name), likeness, `${typed} for ${name}`)
    if (likeness) assert.ok(mayResemble(typed)(charactersOf(name)), `${typed} rules ${name} out`)
  }
})
