// One unary call after another without a pause, on one connection for each user.
import exec from 'k6/execution';
import grpc from 'k6/net/grpc';

const client = new grpc.Client();
client.load(['../../scenarios'], 'shop.proto');
const isChecked = Boolean(__ENV.BENCH_CHECKED);

export default function () {
  if (__ITER === 0) {
    client.connect(__ENV.BENCH_ADDRESS, { plaintext: true });
  }
  const id = isChecked ? 1 + Math.floor(Math.random() * 1000) : 7;
  const reply = client.invoke('shop.Cart/Add', { id, quantity: 2 });
  if (reply.status !== grpc.StatusOK || (isChecked && reply.message.totalCents !== 107)) {
    exec.test.abort(`wrong reply: ${JSON.stringify(reply)}`);
  }
}
