import { describeHttpApi } from './suite.ts';
import { startBroker, startGatewayToBrokers } from './target.ts';

describeHttpApi('a broker', startBroker);
describeHttpApi('a gateway to our brokers', startGatewayToBrokers);
