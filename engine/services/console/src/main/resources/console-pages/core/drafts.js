// Text that the user has typed but not saved. Leaving it needs a confirmation.
import { useLayoutEffect } from '../lib/standalone.module.js';

const drafts = new Set();

export const hasDrafts = () => drafts.size > 0;
export const discardDrafts = () => drafts.clear();

export function useDraft(isUnsaved) {
  useLayoutEffect(() => {
    const draft = {};
    if (isUnsaved) drafts.add(draft);
    return () => drafts.delete(draft);
  }, [isUnsaved]);
}

addEventListener('beforeunload', event => hasDrafts() && event.preventDefault());
