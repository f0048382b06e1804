// SPDX-License-Identifier: Apache-2.0

package io.github.guststream.plugins;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;

/** A class that a conf key names. Its methods load the class, and explain why that failed. */
final class Plugin {
    final String key;
    final String className;
    final Object argument;

    Plugin(Map<String, Object> entry) {
        key = (String) entry.get("key");
        className = (String) entry.get("class");
        argument = Json.withYamlTypes(entry.get("argument"));
    }

    <T> Class<? extends T> load(Class<T> type) throws Refusal {
        try {
            return Class.forName(className).asSubclass(type);
        } catch (ClassNotFoundException e) {
            throw new Refusal(this + " was not found; put its JAR into " + System.getProperty("storm.home")
                + "/extlib-daemon, or add it to STORM_EXT_CLASSPATH_DAEMON");
        } catch (ClassCastException e) {
            throw new Refusal(this + " does not implement " + type.getName());
        } catch (LinkageError e) {
            throw new Refusal(this + " cannot be loaded: " + (e instanceof ExceptionInInitializerError ? e.getCause() : e), e);
        }
    }

    <T> T create(Class<T> type) throws Refusal {
        try {
            Constructor<? extends T> constructor = load(type).getConstructor();
            return constructor.newInstance();
        } catch (InvocationTargetException e) {
            throw threw("its constructor", e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new Refusal(this + " must be a public class with a public constructor that takes no arguments");
        } catch (LinkageError e) {
            throw new Refusal(this + " cannot be loaded: " + e, e);
        }
    }

    /** Runs a method of the plug-in, and names the plug-in if it throws. */
    void run(String method, Runnable code) throws Refusal {
        try {
            code.run();
        } catch (Throwable e) {
            throw threw(method, e);
        }
    }

    Refusal threw(String method, Throwable e) {
        return new Refusal(this + " failed in " + method + ": " + e, e);
    }

    @Override
    public String toString() {
        return "class " + className + " (" + key + ")";
    }
}
