/** hf, huggingface_hub, transformers and datasets read a hub. Every machine is logged in to that hub, and has its token saved. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, type Client, succeeds } from '../../clients/client.js'
import { bytes } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'
import { HubServer } from './hub-server.js'
import { BERT, IMPORT_DATASETS, OLD_PYTHON, PYTHON, QUIET, throughOutside } from './libraries.js'

const HF = built('hf')
const SAVED_TOKEN = `hf_${'x'.repeat(34)}`
const CARD = '---\nlicense: mit\nlanguage: [en]\n---\n# Moss\n'
const MOSS = {
  ...BERT,
  'README.md': CARD,
  'model.safetensors': Buffer.alloc(400_000, 'weights'),
  'additional_chat_templates/tool_use.jinja': '{{ tools }}',
  'odd/c++ & 100%25 #1?.txt': 'signs',
  'odd/größe 模型.txt': 'letters',
  'odd/back\\slash.txt': 'from Windows',
  'odd/Icon\r': 'from macOS',
  'odd/resolve/main/tree': 'words of the protocol',
  'odd/page.html': '<html>A page</html>',
  'odd/empty': '',
  'odd/twin': 'signs',
}
const INFO = {
  cardData: { license: 'mit', language: ['en'] },
  widgetData: [{ text: 'moss' }],
  mask_token: '[MASK]',
  fieldOfTomorrow: { nested: [1] },
}

function run(machine: ComparedMachine, client: Client, args: string[], options: ComparedRunOptions = {}) {
  const variables = {
    ...QUIET,
    ...throughOutside(machine),
    HF_ENDPOINT: machine.url.slice(0, -1),
    HF_HUB_DISABLE_XET: '1',
  }
  return machine.run(client, args, { variables, ...options })
}

async function python(machine: ComparedMachine, code: string, client = PYTHON): Promise<string> {
  await machine.write({ 'job.py': `import sys\nsys.stderr = sys.stdout\n${code}` })
  return (await run(machine, client, ['job.py'], { isListing: true })).stdout
}

const SHOW_REFS = `
refs = api.list_repo_refs('Far/Moss')
print(sorted((ref.ref, ref.name, ref.target_commit) for ref in refs.branches + refs.tags + refs.converts))
print([(commit.commit_id, commit.title, commit.authors) for commit in api.list_repo_commits('Far/Moss')])`

compare({
  format: 'huggingface',
  title: 'clients of Hugging Face read models and data sets',
  clients: [HF, PYTHON, OLD_PYTHON],
  async upstream(folder) {
    const hub = await HubServer.start()
    const table = `import pyarrow as a, pyarrow.parquet as p; p.write_table(a.table({'n': range(9000)}), 't', row_group_size=1000)`
    await succeeds(PYTHON, ['-c', table], { cwd: folder, home: folder })
    hub.push('Far/Moss', { 'README.md': CARD }, { info: INFO })
    hub.push('Far/Moss', { ...BERT, 'pytorch_model.bin': Buffer.from('pickle') }, { ref: 'refs/tags/v1.0+cpu' })
    hub.push('Far/Moss', { 'README.md': CARD, 'a.txt': 'a' })
    hub.push('Far/Moss', MOSS)
    hub.push('Far/Moss', { 'note.txt': 'a branch' }, { ref: 'refs/heads/try/small' })
    hub.push('Far/Moss', { 'note.txt': 'a pull request' }, { ref: 'refs/pr/1' })
    hub.push('Far/Moss', { 'note.txt': 'converted' }, { ref: 'refs/convert/parquet' })
    hub.alias('moss', 'Far/Moss')
    hub.push('kernels/far/relu', { 'build/cpu/metadata.json': '{}' }, { ref: 'refs/heads/v1' })
    hub.site.answer(
      '/api/organizations/far/overview',
      bytes(Buffer.from('{"name":"far","trustedKernelPublisher":true}')),
    )
    hub.push('datasets/Far/Reviews', {
      'README.md': '---\nconfigs:\n- config_name: de+en\n  data_files:\n  - {split: train, path: "de+en/*"}\n---\n',
      'de+en/train-0.parquet': await readFile(join(folder, 't')),
    })
    return hub
  },
  steps: [
    {
      title: 'hf downloads a model with odd file names',
      async run(machine) {
        await machine.write({ '../home/.cache/huggingface/token': SAVED_TOKEN })
        await run(machine, HF, ['download', 'Far/Moss'])
      },
      files: ['../home/.cache/huggingface/hub'],
      unsteady: /\/\.locks\//,
    },
    {
      title: 'huggingface_hub describes a model, reads its revisions and names its errors',
      async run(machine) {
        const printed = await python(
          machine,
          `
from huggingface_hub import HfApi, HfFileSystem, ModelCard
api = HfApi()
info = vars(api.model_info('Far/Moss'))
for key in sorted(info.keys() - {'siblings', 'modelId'}): print(key, info[key])
print([file.rfilename for file in info['siblings']])
for folder, recursive in [(None, False), ('odd', False), (None, True)]:
    print([(one.path, getattr(one, 'blob_id', 0), getattr(one, 'lfs', 0)) for one in api.list_repo_tree('Far/Moss', folder, recursive=recursive)])
print([one.path for one in api.get_paths_info('Far/Moss', ['odd', 'vocab.txt', 'absent'])])
print(HfFileSystem().cat_file('Far/Moss/model.safetensors', 7, 12), ModelCard.load('Far/Moss').data.language)
for name, revision, file in [
    ('Far/Moss', 'try/small', 'note.txt'), ('Far/Moss', 'refs/pr/1', 'note.txt'), ('Far/Moss', 'refs/convert/parquet', 'note.txt'),
    ('Far/Moss', 'v1.0+cpu', 'pytorch_model.bin'), ('Far/Moss', info['sha'][:7], 'vocab.txt'), ('moss', 'main', 'config.json'),
    ('far/moss', 'main', 'config.json'), ('Far/Moss', 'main', 'absent'), ('Far/Moss', 'v9', 'a'), ('far/absent', 'main', 'a'),
    ('Far/Reviews', 'main', 'a'),
]:
    try: print(open(api.hf_hub_download(name, file, revision=revision)).read()[:20])
    except Exception as error: print(name, revision, type(error).__name__)
try: api.dataset_info('Far/Reviews', revision='v9')
except Exception as error: print(type(error).__name__)
print(api.get_organization_overview('far').trustedKernelPublisher, api.list_repo_refs('far/relu', repo_type='kernel').branches)
print(open(api.hf_hub_download('far/relu', 'build/cpu/metadata.json', repo_type='kernel', revision='v1')).read())
${SHOW_REFS}`,
        )
        assert.match(printed, /a pull request.*EntryNotFound.*True.*Change 1/s)
      },
      files: [],
    },
    {
      title: 'transformers 5 loads a model, and datasets loads and streams a data set',
      async run(machine) {
        const printed = await python(
          machine,
          `${IMPORT_DATASETS}
from transformers import AutoConfig, AutoTokenizer
print(AutoConfig.from_pretrained('moss').hidden_size, AutoTokenizer.from_pretrained('moss')('fern moss').input_ids)
print(list(datasets.load_dataset('Far/Reviews', 'de+en', split='train', streaming=True).skip(4000).take(1)))
print(datasets.load_dataset('Far/Reviews', 'de+en', split='train').num_rows)`,
        )
        assert.match(printed, /8 \[2, 6, 5, 3\].*4000.*9000/s)
      },
      files: ['../home/.cache/huggingface/hub/datasets--Far--Reviews'],
    },
    {
      title: 'transformers 4 follows branches that have moved, after a forced push',
      change(hub) {
        hub.push('Far/Moss', { ...MOSS, 'vocab.txt': `${BERT['vocab.txt']}reed\n` })
        hub.push('Far/Moss', { 'note.txt': 'moved' }, { ref: 'refs/heads/try/small' })
        hub.push('Far/Moss', BERT, { ref: 'refs/tags/v2' })
        hub.squash('Far/Moss')
      },
      async run(machine, hub) {
        const asked = hub.site.asked.length
        const code = `
from huggingface_hub import HfApi
from transformers import AutoTokenizer
api = HfApi()
print(AutoTokenizer.from_pretrained('Far/Moss')('reed').input_ids)
${SHOW_REFS}
api.snapshot_download('Far/Moss')`
        assert.match(await python(machine, code, OLD_PYTHON), /\[2, 7, 3\]/)
        const sent = hub.site.asked.slice(asked).map(({ headers }) => JSON.stringify(headers))
        assert.equal(sent.join().includes(SAVED_TOKEN), machine.isDirect, 'Only the client itself sends its token')
      },
      files: ['../home/.cache/huggingface/hub/models--Far--Moss'],
    },
  ],
  differences: [
    { matches: /: [-+] downloads (?:7|None)$/, page: 'huggingface-mirror.md', says: 'counts of downloads and likes' },
    {
      matches: /: \+ .*pytorch_model.bin of far\/moss has a type that can run code/,
      page: 'huggingface-mirror.md',
      says: 'warning about weights that can run code',
    },
  ],
})
