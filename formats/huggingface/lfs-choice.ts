/**
 * Tells clients which files to send by LFS, as the hub does. Libraries rely on that: `datasets` deletes a Parquet file as soon as it has been
 * offered for upload, however small it is.
 */
import { gitignore, MOST_GITIGNORE_BYTES } from './gitignore.js'

/** Smaller files can travel inside the commit. */
const LFS_BYTES = 256 * 1024
/** The types in the .gitattributes with which the hub begins a model or a data set. */
const ENDINGS = new Set(
  `7z arrow bin bz2 ckpt ftz gguf gz h5 joblib lz4 mds mlmodel model msgpack npy npz onnx ot parquet pb pickle pkl pt pth rar safetensors
  tar tflite tgz wasm xz zip zst aac flac mp3 ogg pcm raw sam wav bmp gif jpeg jpg png tiff webp mp4 webm`.split(/\s+/),
)

export interface OfferedFile {
  path: string
  size: number
  /** The first bytes, in base64. */
  sample?: string | null | undefined
}

/** `attributes`: the text of the branch's .gitattributes, whose patterns are those of .gitignore. */
export function lfsChoice(attributes: string): (file: OfferedFile) => Promise<boolean> {
  const patterns = attributes
    .slice(0, MOST_GITIGNORE_BYTES / 2)
    .split('\n')
    .flatMap((line) => {
      const [pattern = '', ...settings] = line.trim().split(/\s+/)
      const filter = settings.findLast((one) => /^[-!]?filter(?:=|$)/.test(one))
      return filter === undefined ? [] : [filter === 'filter=lfs' ? pattern : `!${pattern}`]
    })
  const isTracked = gitignore(patterns.join('\n'))
  return async ({ path, size, sample }) =>
    size >= LFS_BYTES ||
    ENDINGS.has(path.slice(path.lastIndexOf('.') + 1)) ||
    Buffer.from(sample ?? '', 'base64').includes(0) ||
    isTracked(path)
}
