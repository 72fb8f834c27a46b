/**
 * A NestJS microservice. It books each record of `payments` in PostgreSQL, and emits an event to `booked`. The argument names its bug.
 * All settings are the defaults. So ClientKafka joins a group that reads nothing, and SIGTERM ends the process at once.
 */
import { createPool, requireInstalled } from './libraries.ts';

requireInstalled('reflect-metadata');
const { Controller, Inject, Logger, Module } = requireInstalled('@nestjs/common');
const { NestFactory } = requireInstalled('@nestjs/core');
const { ClientsModule, EventPattern, Payload, Transport } = requireInstalled('@nestjs/microservices');
const { lastValueFrom } = requireInstalled('rxjs');

const bug = process.argv[2];
const client = { brokers: process.env['KAFKA_BOOTSTRAP_SERVERS']!.split(',') };

interface Payment {
  readonly id: string;
  readonly account: string;
  readonly cents: number;
}

interface ClientKafka {
  connect(): Promise<unknown>;
  emit(topic: string, record: { key: string; value: object }): unknown;
}

class Ledger {
  readonly #pool = createPool(process.env['DATABASE_URL']!);

  async book({ id, account, cents }: Payment): Promise<void> {
    if (bug === 'books-twice') {
      await this.#pool.query('insert into bookings (account, cents) values ($1, $2)', [account, cents]);
      return;
    }
    await this.#pool.query(
      `with unknown as (insert into handled_payments values ($1) on conflict do nothing returning id)
       insert into bookings (account, cents) select $2, $3 from unknown`,
      [id, account, cents],
    );
  }
}

class PaymentsController {
  readonly #logger = new Logger(PaymentsController.name);
  readonly #ledger: Ledger;
  readonly #events: ClientKafka;

  constructor(ledger: Ledger, events: ClientKafka) {
    this.#ledger = ledger;
    this.#events = events;
  }

  async onModuleInit(): Promise<void> {
    await this.#events.connect();
  }

  async handle(payment: Payment): Promise<void> {
    try {
      await this.#ledger.book(payment);
    } catch (error) {
      this.#logger.error(`Could not book ${payment.id}: ${error}`);
      if (bug !== 'swallows-error') throw error;
    }
    await lastValueFrom(this.#events.emit('booked', { key: payment.account, value: { ...payment, bookedAt: new Date() } }));
  }
}

class BookingsModule {}

// Call the decorators as functions, because Node.js only strips types.
const { prototype } = PaymentsController;
Payload()(prototype, 'handle', 0);
EventPattern('payments')(prototype, 'handle', Object.getOwnPropertyDescriptor(prototype, 'handle'));
Inject(Ledger)(PaymentsController, undefined, 0);
Inject('EVENTS')(PaymentsController, undefined, 1);
Controller()(PaymentsController);
Module({
  imports: [ClientsModule.register([{ name: 'EVENTS', transport: Transport.KAFKA, options: { client } }])],
  controllers: [PaymentsController],
  providers: [Ledger],
})(BookingsModule);

const application = await NestFactory.createMicroservice(BookingsModule, {
  transport: Transport.KAFKA,
  options: { client, consumer: { groupId: 'bookings' } },
});
await application.listen();
