/** Warns about files that can run code. They are recognised by their names alone. */
import { someOf } from '../../protocol/runtime/some-of.js'

/** Pickles, formats that can contain pickles, and Keras models, which can contain functions. */
const RUNS_CODE = /\.(?:bin|pt[h2]?|pth\.tar|ckpt|pkl|pickle|joblib|dill|np[yz]|nemo|pdparams|h5|hdf5|keras)$/i
const PLAIN_WEIGHTS = /(?:^|\/)(?:openvino_|ggml-)[^/]{1,255}\.bin$/
const MOST_NAMED = 5

export function canRunCode(path: string): boolean {
  return RUNS_CODE.test(path) && !PLAIN_WEIGHTS.test(path)
}

/** Collects the paths of a commit, and gives the warning as its text; '': there is nothing to warn about. */
export class CodeWarning {
  readonly #weights: string[] = []
  readonly #programs: string[] = []

  note(path: string): void {
    if (canRunCode(path)) this.#weights.push(path)
    if (path.endsWith('.py')) this.#programs.push(path)
  }

  get text(): string {
    return [
      ...naming('Files of these types can run code when they are loaded', this.#weights),
      ...naming('With trust_remote_code, clients can run this Python code', this.#programs),
    ].join(' ')
  }
}

function naming(sentence: string, paths: readonly string[]): string[] {
  return paths.length === 0 ? [] : [`${sentence}: ${someOf(paths, MOST_NAMED)}.`]
}
