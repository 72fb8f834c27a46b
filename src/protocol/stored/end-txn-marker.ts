import { defineMessage, int32 } from '../schema/index.ts';

/** Value of a commit or abort marker, the control record that ends a transaction on a partition. */
export const endTxnMarker = defineMessage({
  name: 'EndTxnMarker',
  versions: '0',
  flexible: 'none',
  fields: {
    /**
     * Epoch of the transaction coordinator. Partition leaders reject markers with a lower epoch than in earlier markers of the producer.
     */
    coordinatorEpoch: int32(),
  },
});
