// SPDX-License-Identifier: ISC

import java.io.IOException;
import java.net.Socket;

/** Calls COUNT NAME PORT: prints the answer to each of so many requests, or its error. */
public class Calls {
    public static void main(String[] args) {
        java.security.Security.setProperty("networkaddress.cache.ttl", "0");
        for (int i = 0; i < Integer.parseInt(args[0]); i++) {
            try (Socket socket = new Socket(args[1], Integer.parseInt(args[2]))) {
                socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes());
                String response = new String(socket.getInputStream().readAllBytes());
                System.out.println(response.substring(response.indexOf("\r\n\r\n") + 4));
            } catch (IOException error) {
                System.out.println(error);
            }
        }
    }
}
