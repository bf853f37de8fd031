mod calls;
mod messages;
mod steps;

use crate::protos::{MethodName, Protos};

const PROTO: &str = r#"syntax = "proto3";
package t;
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
service S {
  rpc One(M) returns (M);
  rpc Down(M) returns (stream M);
  rpc Up(stream M) returns (M);
}
enum Color { NONE = 0; RED = 1; }
message M {
  int32 id = 1;
  string user_name = 2;
  uint64 big = 3;
  bool on = 4;
  bytes raw = 5;
  Color color = 6;
  repeated M children = 7;
  map<int32, float> scores = 8;
  oneof choice { string a = 9; string b = 10; }
  google.protobuf.Timestamp at = 11;
  google.protobuf.Struct extra = 12;
  google.protobuf.StringValue note = 13;
}
"#;

fn method(name: &str) -> prost_reflect::MethodDescriptor {
    let (name, _) = MethodName::parse(name).expect("a name");
    Protos::compile(&[("t.proto", PROTO)]).expect("compiles").method(&name).expect("exists")
}
