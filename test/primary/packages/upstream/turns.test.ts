/** Which request of an upstream host runs next, and which gives way. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { TurnClaim, type TurnPriority, Turns } from '../../../../primary/packages/upstream/turns.js'

interface TestRequest {
  claim: TurnClaim
  state: 'waiting' | 'running' | 'interrupted'
  leave?: () => void
}

async function ask(turns: Turns, priority: TurnPriority, canPause = true): Promise<TestRequest> {
  const request: TestRequest = { claim: Object.assign(new TurnClaim(priority), { canPause }), state: 'waiting' }
  const interrupt = () => Object.assign(request, { state: 'interrupted' })
  void turns
    .take({ claim: request.claim, interrupt })
    .then((leave) => Object.assign(request, { state: 'running', leave }))
  await setImmediate()
  return request
}

async function statesOf(...requests: TestRequest[]): Promise<string> {
  await setImmediate()
  return requests.map(({ state }) => state).join(' ')
}

it('a free turn goes to an awaited request, then to an unread download, then to a guess', async () => {
  const turns = new Turns(1)
  const first = await ask(turns, 'awaited')
  const [guess, unread, awaited] = [
    await ask(turns, 'guessed'),
    await ask(turns, 'unread'),
    await ask(turns, 'awaited'),
  ]
  first.leave?.()
  assert.equal(await statesOf(guess, unread, awaited), 'waiting waiting running')
  awaited.leave?.()
  assert.equal(await statesOf(guess, unread), 'waiting running')
})

it('an awaited request takes the turn of a guess before that of an unread download, and never that of an equal', async () => {
  const turns = new Turns(2)
  const [guess, unread] = [await ask(turns, 'guessed'), await ask(turns, 'unread', false)]
  const first = await ask(turns, 'awaited')
  assert.equal(await statesOf(guess, unread, first), 'interrupted running running')
  const [second, third] = [await ask(turns, 'awaited'), await ask(turns, 'awaited')]
  assert.equal(await statesOf(unread, first, second, third), 'interrupted running running waiting')
  unread.leave?.()
  assert.equal(turns.running, 2)
})

it('unread downloads beyond their share pause if that loses nothing, and go on when a reader returns', async () => {
  const turns = new Turns(8)
  const all = [await ask(turns, 'awaited', false), await ask(turns, 'awaited'), await ask(turns, 'awaited', false)]
  for (const { claim } of all) claim.priority = 'unread'
  assert.equal(await statesOf(...all), 'running interrupted running')
  const again = await ask(turns, 'unread')
  assert.equal(await statesOf(again), 'waiting')
  again.claim.priority = 'awaited'
  assert.equal(await statesOf(again), 'running')
})

it('ranges that are passed on leave half of the turns to other requests', async () => {
  const turns = new Turns(2)
  const all = [await ask(turns, 'relayed'), await ask(turns, 'relayed'), await ask(turns, 'awaited')]
  assert.equal(await statesOf(...all), 'running waiting running')
})

it('waiting guesses and unread downloads do not fill the queue for awaited requests', async () => {
  const turns = new Turns(1)
  await ask(turns, 'awaited')
  for (let count = 0; count < 32; count++) await ask(turns, 'unread')
  assert.equal(turns.isFull({ claim: new TurnClaim('unread') }, 2000), true)
  assert.equal(turns.isFull({ claim: new TurnClaim('guessed') }, 32), true)
  assert.equal(turns.isFull({}, 32), false)
})
