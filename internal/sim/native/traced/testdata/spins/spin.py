import threading

done = False


def finish():
    global done
    done = True


threading.Timer(0.05, finish).start()
while not done:
    pass
print("waited")
