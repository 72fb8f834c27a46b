import { describeHttpApi } from './suite.ts';
import { startGatewayToKafka } from './target.ts';

describeHttpApi('a gateway to Apache Kafka', startGatewayToKafka);
