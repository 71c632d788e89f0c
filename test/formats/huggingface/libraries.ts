/** The real libraries above the hub's protocol, and what keeps them on this machine. */
import { built } from '../../clients/client.js'

/** transformers 5, datasets and huggingface_hub 2. */
export const PYTHON = built('hf-python')
/** transformers 4 and huggingface_hub 0.36. */
export const OLD_PYTHON = built('hf-python-old')

export const QUIET = {
  HF_HUB_DISABLE_TELEMETRY: '1',
  HF_HUB_DISABLE_UPDATE_CHECK: '1',
  HF_HUB_DISABLE_PROGRESS_BARS: '1',
  HF_DATASETS_DISABLE_PROGRESS_BARS: '1',
  HF_UPDATE_DOWNLOAD_COUNTS: '0',
}

/** Some requests ignore HF_ENDPOINT. These variables end them at a server of the test, which is no proxy. */
export function throughOutside({ url }: { url: string }): Record<string, string> {
  return { http_proxy: url, https_proxy: url, no_proxy: '127.0.0.1' }
}

/** Without the setting, the library asks a second host for the sizes of the splits. */
export const IMPORT_DATASETS = 'import datasets\ndatasets.config.USE_PARQUET_EXPORT = False'

/** The files of a model that transformers can load without torch. */
export const BERT = {
  'config.json': '{"model_type": "bert", "hidden_size": 8, "num_attention_heads": 2}',
  'tokenizer_config.json': '{"tokenizer_class": "BertTokenizer", "do_lower_case": true}',
  'vocab.txt': '[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\nmoss\nfern\n',
}
