/** Tables that copies of the database treat differently from the rest. */

/** They hold nearly everything, and rows are only added to them. */
export const GROWING = ['log', 'record', 'checkpoint', 'audit']
/** They follow from others. A restored primary makes them anew. */
export const DERIVED = [
  'log_position',
  'blob_use',
  'package_use',
  'repository_use',
  'usage_position',
  'ingredient',
  'ingredient_position',
  'unread_image',
  'layer_contents',
]
/** They say where this primary keeps its files. */
export const PLACE = ['content_place', 'bucket_blob', 'bucket_upload']
