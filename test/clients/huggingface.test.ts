/** Models and data sets with `hf` and the libraries for Python, at a node, also after the primary has stopped. The tests build on each other. */
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { address } from '../../admin/pages/address.js'
import { huggingface } from '../../formats/huggingface.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { BERT, IMPORT_DATASETS, OLD_PYTHON, QUIET, throughOutside } from '../formats/huggingface/libraries.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { hashOf, offer } from '../support/hub.js'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { built, missing, newHome, program, run } from './client.js'
import { cutOff } from './nodes.js'

const HF = built('hf')
const WEIGHTS = Buffer.alloc(6_000_000, 'weights')
const FILES = { 'README.md': '---\nlicense: apache-2.0\n---\n# A card of moss\n', 'pytorch_model.bin': WEIGHTS }
const PROLOGUE = `
from huggingface_hub import HfApi, HfFileSystem, CommitOperationCopy, errors, login
from pathlib import Path
import hashlib, os
api, ours = HfApi(), 'your-team/your-model'
def fails(kind, words, call, *args, **options):
    try: call(*args, **options)
    except kind as error: assert words in str(error), error
    else: raise AssertionError(f'{call.__name__} did not fail')
def has_weights(name, **options):
    weights = Path(api.snapshot_download(name, **options), 'pytorch_model.bin').read_bytes()
    assert hashlib.sha256(weights).hexdigest() == '${hashOf(WEIGHTS)}'
`

describe('Hugging Face clients', missing(HF), () => {
  let fleet: TestFleet
  let hub: ScriptedUpstream
  let outside: ScriptedUpstream
  let token: string
  const guideOf = (key: string) =>
    guidesOf(huggingface, { base: `${fleet.nodeUrls[0]}/repository/${key}`, key, user: 'admin', isPublic: false })[0] ??
    assert.fail()

  /** Runs commands in a new home, after the guide's lines for setting up and logging in. */
  async function shell(key: string, commands: string): Promise<string> {
    const { configure, logIn } = guideOf(key)
    const script = [configure?.code, logIn?.code.replace(TOKEN, token), commands].join('\n')
    const PATH = `${dirname(HF.command?.[0] ?? '')}:${process.env.PATH}`
    const variables = { PATH, ...QUIET, ...throughOutside(outside) }
    const { code, output } = await run(program('sh'), ['-ec', script], {
      cwd: fleet.dir,
      home: await newHome(fleet.dir),
      variables,
    })
    assert.equal(code, 0, output)
    return output
  }
  const python = (key: string, code: string, name = 'hf-python') =>
    shell(key, `${name} - <<'END'${PROLOGUE}${code}\nEND`)

  before(async () => {
    hub = await scriptedUpstream()
    outside = await scriptedUpstream()
    offer(hub, 'Far/Fern', FILES)
    offer(hub, 'far/gated', FILES, { gated: 'auto' })
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    for (const draft of [
      { key: 'own', repo_type: 'local' },
      { key: 'hub', repo_type: 'remote', upstream_url: hub.url, is_public: true },
      { key: 'all', repo_type: 'virtual', members: ['own', 'hub'], publish_to: 'own' },
    ])
      await fleet.api('POST', '/api/v1/repositories', { format: 'huggingface', is_public: false, ...draft })
    token = ((await fleet.api('POST', '/api/v1/auth/tokens', { name: 'hf', scopes: ['*'] })) as { value: string }).value
    await fleet.settled()
  })
  after(() => Promise.all([fleet.close(), hub.close(), outside.close()]))

  it('hf uploads and downloads a private model with the lines of the guide', async () => {
    await mkdir(join(fleet.dir, 'your-model'))
    for (const [name, content] of Object.entries({ ...FILES, '.gitignore': '.env\n', '.env': 'left out' }))
      await writeFile(join(fleet.dir, 'your-model', name), content)
    const { publish, install } = guideOf('own')
    const output = await shell('own', `${publish?.code}\n${install?.code} --local-dir got`)
    assert.ok(WEIGHTS.equals(await readFile(join(fleet.dir, 'got/pytorch_model.bin'))))
    await assert.rejects(readFile(join(fleet.dir, 'got/.env')))
    assert.match(output, /pytorch_model.bin of your-team\/your-model has a type that can run code/)
  })

  it('huggingface_hub commits, branches, tags and deletes through a virtual repository', async () => {
    await python(
      'all',
      `
login(os.environ['HF_TOKEN'])
first = api.model_info(ours).sha
assert api.upload_folder(repo_id=ours, folder_path='your-model').oid == first
api.create_tag(ours, tag='v1')
api.create_branch(ours, branch='try/small')
api.create_commit(ours, [CommitOperationCopy('pytorch_model.bin', 'old/w.bin')], commit_message='Copy', revision='try/small')
api.delete_file('pytorch_model.bin', ours, revision='try/small')
assert api.list_repo_files(ours, revision='try/small') == ['.gitignore', 'README.md', 'old/w.bin']
assert [commit.title for commit in api.list_repo_commits(ours, revision='try/small')][1] == 'Copy'
fails(errors.HfHubHTTPError, '412', api.delete_folder, 'old', ours, revision='try/small', parent_commit=first)
fails(errors.BadRequestError, 'no pull requests', api.delete_file, 'README.md', ours, create_pr=True)
fails(ValueError, 'not valid YAML', api.upload_file, path_or_fileobj=b'---\\nlicense: [\\n---\\n', path_in_repo='README.md', repo_id=ours)
api.delete_branch(ours, branch='try/small')
refs = api.list_repo_refs(ours)
assert [ref.ref for ref in refs.branches + refs.tags] == ['refs/heads/main', 'refs/tags/v1']
data = api.create_repo('Reviews', repo_type='dataset', private=True).repo_id
assert api.list_repo_files(data, repo_type='dataset') == []
api.upload_file(path_or_fileobj=b'a,b' * 100000, path_in_repo='data/train.csv', repo_id=data, repo_type='dataset')
assert HfFileSystem().glob(f'datasets/{data}/**/*.csv') == ['datasets/admin/reviews/data/train.csv']
assert HfFileSystem().cat_file(f'datasets/{data}/data/train.csv', 1, 3) == b',b'
api.delete_repo(data, repo_type='dataset')
assert not api.repo_exists(data, repo_type='dataset')`,
    )
  })

  it('huggingface_hub downloads through a mirror with Xet left on, and is told about a gated model', async () => {
    await python(
      'hub',
      `
from huggingface_hub import constants
constants.HF_HUB_DISABLE_XET = False
has_weights('Far/Fern')
assert not api.file_exists('Far/Fern', 'adapter_config.json')
fails(errors.GatedRepoError, 'gated_models', api.hf_hub_download, 'far/gated', 'README.md')
fails(errors.RevisionNotFoundError, 'v9', api.model_info, 'Far/Fern', revision='v9')`,
    )
  })

  for (const [version, interpreter] of [
    [4, OLD_PYTHON.name],
    [5, 'hf-python'],
  ] as const)
    it(`transformers ${version} pushes a model and its card to a private repository, and loads them`, async () => {
      await mkdir(join(fleet.dir, 'bert'), { recursive: true })
      for (const [name, content] of Object.entries(BERT)) await writeFile(join(fleet.dir, 'bert', name), content)
      const code = `
from transformers import AutoConfig, AutoTokenizer, __version__
from huggingface_hub import ModelCard, ModelCardData
assert __version__.startswith('${version}.')
name = 'your-team/Bert-${version}'
assert AutoConfig.from_pretrained('bert').push_to_hub(name, private=True).repo_url.repo_id == name.lower()
first, again = (AutoTokenizer.from_pretrained('bert').push_to_hub(name, tags=['green']) for _ in range(2))
assert first.oid == again.oid
assert AutoConfig.from_pretrained(name).hidden_size == 8
assert AutoTokenizer.from_pretrained(name)('fern').input_ids == [2, 6, 3]
data = ModelCardData(license='mit', language=['en'], base_model='far/fern', datasets=['far/reviews'], own_key=1)
card = ModelCard(f'---\\n{data.to_yaml()}\\n---\\n# Bert')
# The old library has the public hub check a card, whatever its endpoint.
if ${version} == 4: api.upload_file(path_or_fileobj=str(card).encode(), path_in_repo='README.md', repo_id=name)
else: card.push_to_hub(name)
info = api.model_info(name)
assert info.card_data.to_dict() == data.to_dict() == ModelCard.load(name).data.to_dict(), info
assert info.tags == ['en', 'dataset:far/reviews', 'base_model:far/fern', 'license:mit'], info`
      await python('all', code, interpreter)
    })

  it('datasets pushes small splits and a second configuration, and loads and streams them', async () => {
    await python(
      'own',
      `${IMPORT_DATASETS}
name, rows = 'your-team/small', lambda count: datasets.Dataset.from_dict({'n': list(range(count))})
datasets.DatasetDict(train=rows(30), test=rows(3)).push_to_hub(name, private=True)
rows(5).push_to_hub(name, split='test')
rows(7).push_to_hub(name, 'other', revision='side')
assert datasets.load_dataset(name).num_rows == {'train': 30, 'test': 5}
assert len(list(datasets.load_dataset(name, 'other', split='train', revision='side', streaming=True))) == 7
# After streaming, a thread of pyarrow sometimes aborts the interpreter as it ends.
import os; os._exit(0)`,
    )
  })

  it('huggingface_hub checks its right to write, and reads settings, dates and the files in LFS', async () => {
    await python(
      'own',
      `
api.auth_check(ours, write=True)
api.update_repo_settings(ours, private=True)
fails(errors.BadRequestError, 'nothing in it can be public', api.update_repo_settings, ours, private=False)
fails(errors.BadRequestError, 'no gated models', api.update_repo_settings, ours, gated='auto')
assert [(file.filename, file.file_oid) for file in api.list_lfs_files(ours)] == [('pytorch_model.bin', '${hashOf(WEIGHTS)}')]
assert HfFileSystem().modified(f'{ours}/README.md') == api.model_info(ours).last_modified`,
    )
  })

  it('the page of a model shows its card and warns about its weights', async () => {
    const page = await (await fetch(`${fleet.primaryUrl}${address.package('hub', 'Far/Fern')}`)).text()
    for (const words of [/A card of moss/, /can run code when they are loaded: pytorch_model.bin/])
      assert.match(page, words)
  })

  it('a node that is cut off serves own and mirrored models', async () => {
    await cutOff(fleet)
    await python('all', `has_weights('Far/Fern')\nhas_weights(ours, revision='v1')`)
  })
})
