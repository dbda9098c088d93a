// Stand-ins for a followed value in unit tests. index.d.ts documents them.
'use strict';

const { Reject, reasonFor } = require('./errors.js');

/** @type {import('../index').Status} */
const FIRST_STATUS = Object.freeze({
  revision: 1,
  commit: null,
  lastContact: null,
  lastRejection: null,
  isCanary: false,
});

/** @type {typeof import('../index').fixed} */
function fixed(value) {
  return { current: value, startedFromCopy: false, status: FIRST_STATUS, close: async () => {} };
}

/** @type {typeof import('../index').fake} */
function fake(value, onChange) {
  let published = FIRST_STATUS.revision;
  const live = {
    ...fixed(value),
    /** @param {typeof value} next */
    async publish(next) {
      const revision = ++published;
      try {
        await onChange?.(live.current, next);
      } catch (error) {
        const reason = reasonFor(error, next);
        const lastRejection = Object.freeze({ revision, reason, time: new Date() });
        live.status = Object.freeze({ ...live.status, lastRejection });
        throw error instanceof Reject ? error : new Reject(reason, { cause: error });
      }
      live.current = next;
      live.status = Object.freeze({ ...live.status, revision });
    },
  };
  return live;
}

module.exports = { fake, fixed };
