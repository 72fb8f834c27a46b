import { describeHttpApi } from '../../end-to-end/http/suite.ts';
import { startGatewayToKafka } from '../../end-to-end/http/target.ts';

describeHttpApi('a gateway to Apache Kafka', startGatewayToKafka);
