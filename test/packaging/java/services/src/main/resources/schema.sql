create table bookings (payment varchar, cents int);
create table addresses (customer varchar primary key, city varchar);
