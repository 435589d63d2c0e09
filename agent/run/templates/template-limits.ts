export const TEMPLATE_BYTES_MAX = 1024 * 1024
export const OUTPUT_BYTES_MAX = 4 * 1024 * 1024
export const RENDER_MS_MAX = 5_000
/** The total number of characters and list items that one rendering may create. */
export const WORK_UNITS_MAX = 16_000_000
