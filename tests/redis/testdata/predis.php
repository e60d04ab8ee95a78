<?php
// Credits one unit to ann, as one request of a site does. Arguments: the CA's file, a token, and the Sentinels.
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

$access = ['scheme' => 'tls', 'ssl' => ['cafile' => $argv[1]], 'password' => $argv[2], 'timeout' => 30, 'read_write_timeout' => 30];
$factory = new Predis\Connection\Factory(); // with ready connections, Predis 1 also sends Sentinels the password
$sentinels = array_map(fn (string $address) => $factory->create(parse_url("//$address") + $access), array_slice($argv, 3));
$client = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => $access]);
$client->incrby('balance:ann?id=payment', 1);
