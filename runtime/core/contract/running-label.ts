/** A label of a ConfigSet. Its value is a new group whose processes already run these values. */
export const RUNNING_IN_LABEL = 'running-in'
